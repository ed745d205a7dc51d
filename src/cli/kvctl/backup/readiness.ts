/** Tells systemd that `backup run` has opened its repository (sd_notify(3)). */
import { execFile } from 'node:child_process'

/**
 * Does nothing outside a unit with `Type=notify`.
 * @param status becomes the unit's status text
 */
export function notifyReady(status: string, warn: (message: string) => void): void {
  if (process.env['NOTIFY_SOCKET'] === undefined) return
  execFile('systemd-notify', ['--ready', `--status=${status}`], (error) => {
    if (error !== null) warn(`cannot notify systemd: ${error.message}`)
  })
}
