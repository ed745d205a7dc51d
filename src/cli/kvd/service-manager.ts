/**
 * Tells systemd how the node is, where systemd has started it (sd_notify(3)). The event loop sends
 * the beats, so a loop that is stuck sends none, and systemd starts the node again.
 *
 * Node.js has no datagram sockets: `systemd-notify` sends. A small shell calls it, for to fork a
 * large process would stop it for milliseconds, beat for beat.
 */
import { spawn } from 'node:child_process'
import { Socket } from 'node:net'
import type { Scheduler, Timer } from '../../base/clock.ts'

/** How soon systemd hears that the node is ready. */
const LOOK_MS = 200
/** Where the unit has no watchdog. */
const BEAT_MS = 20_000
/** How much longer than since the last beat a start may take: a node may wait for others. */
const START_MS = 90_000

/**
 * A line has fields, a bar and the status. It says what has failed, and ends with this process.
 * It ignores SIGHUP, which "systemctl kill" sends to all processes of the unit.
 */
const SPEAKER = `trap '' HUP
while IFS='|' read -r fields status; do
  said=$(systemd-notify $fields "STATUS=$status" 2>&1 </dev/null) || echo "exit code $? $said"
done`

export interface ServiceManager {
  /** The node is about to stop, for whatever reason. */
  stopping(): void
}

/**
 * @param notReadyBecause undefined = the node is ready
 * @param failed is told once why systemd hears nothing
 */
export function tellServiceManager(
  environment: Readonly<Record<string, string | undefined>>,
  scheduler: Scheduler,
  notReadyBecause: () => string | undefined,
  failed: (reason: string) => void,
): ServiceManager {
  if (environment['NOTIFY_SOCKET'] === undefined) return { stopping: () => undefined }
  const speaker = spawn('sh', ['-c', SPEAKER], {
    // To inherit standard error would put it into blocking mode, for this process too.
    stdio: ['pipe', 'pipe', 'ignore'],
    env: environment,
  })
  let hasFailed = false
  const fail = (reason: string): void => {
    if (!hasFailed) failed(reason)
    hasFailed = true
  }
  speaker.on('error', ({ message }) => fail(message))
  speaker.stdin.on('error', ({ message }) => fail(message))
  speaker.stdout.setEncoding('utf8').on('data', (text: string) => fail(text.trim()))
  speaker.unref()
  // Nothing of it keeps this process alive.
  if (speaker.stdout instanceof Socket) speaker.stdout.unref()
  const tell = (fields: string, status: string): void => {
    speaker.stdin.write(`${fields}|${status.replaceAll('\n', ' ')}\n`)
  }
  const watchdogMs = Number(environment['WATCHDOG_USEC'] ?? 0) / 1000
  const beatMs = watchdogMs > 0 ? watchdogMs / 3 : BEAT_MS
  let timer: Timer
  let wasReady = false
  let silentMs = Infinity
  const look = (): void => {
    const reason = notReadyBecause()
    const isNews = !wasReady && reason === undefined
    wasReady ||= reason === undefined
    if (isNews || silentMs >= beatMs) {
      // What holds is said each time: a message may be lost.
      const fields = wasReady ? 'READY=1 WATCHDOG=1' : `EXTEND_TIMEOUT_USEC=${START_MS * 1000}`
      tell(fields, reason ?? 'ready')
      silentMs = 0
    }
    const nextMs = wasReady ? beatMs : LOOK_MS
    silentMs += nextMs
    timer = scheduler.after(nextMs, look)
  }
  look()
  return {
    stopping() {
      timer.cancel()
      tell('STOPPING=1', 'stopping')
    },
  }
}
