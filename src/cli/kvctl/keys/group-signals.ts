/**
 * Tells whether SIGINT or SIGQUIT went to the whole process group, as from the keyboard, or only to
 * this process. Node.js does not report the sender, so a shell in the group waits for them too.
 */
import { spawn } from 'node:child_process'

const SCRIPT = "trap 'exit 1' INT QUIT; read -r line; exit 0"

export class GroupSignals {
  private endShell = startShell()

  /** Whether the group has got one since the last call. */
  take(): Promise<boolean> {
    const wasSignaled = this.endShell()
    this.endShell = startShell()
    return wasSignaled
  }

  close(): void {
    void this.endShell()
  }
}

function startShell(): () => Promise<boolean> {
  const shell = spawn('/bin/sh', ['-c', SCRIPT], { stdio: ['pipe', 'ignore', 'ignore'] })
  const wasSignaled = new Promise<boolean>((resolve) => {
    shell.on('exit', (code) => resolve(code !== 0))
    shell.on('error', () => resolve(true))
  })
  return () => {
    shell.stdin.destroy()
    // The shell is suspended with the group, and kvctl may have been continued alone.
    shell.kill('SIGCONT')
    return wasSignaled
  }
}
