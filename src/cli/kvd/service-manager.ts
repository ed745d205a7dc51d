/**
 * Sends readiness and watchdog notifications to systemd (sd_notify(3)), if systemd started the
 * node. The event loop sends the watchdog pings, so systemd restarts a node whose loop is stuck.
 *
 * Node.js has no Unix datagram sockets, so `systemd-notify` does the sending. A small helper shell
 * runs it, because forking this large process would block it for milliseconds on every ping.
 */
import { spawn } from 'node:child_process'
import { Socket } from 'node:net'
import type { Scheduler, Timer } from '../../base/clock.ts'

/** Interval at which readiness is polled during startup. */
const POLL_INTERVAL_MS = 200
/** Notification interval if the unit has no watchdog. */
const PING_INTERVAL_MS = 20_000
/**
 * Each notification during startup extends systemd's timeout by this much, since a node may be
 * waiting for its peers.
 */
const START_EXTENSION_MS = 90_000

/**
 * The helper shell. It reads lines of the form `fields|status`, prints failures, and exits with
 * this process. It ignores SIGHUP, which "systemctl kill" sends to all processes of the unit.
 */
const NOTIFIER_SCRIPT = `trap '' HUP
while IFS='|' read -r fields status; do
  said=$(systemd-notify $fields "STATUS=$status" 2>&1 </dev/null) || echo "exit code $? $said"
done`

export interface ServiceManager {
  /** Reports that the node is about to stop. */
  stopping(): void
}

/**
 * @param notReadyBecause returns undefined when the node is ready
 * @param failed called at most once, with the reason why systemd cannot be notified
 */
export function notifyServiceManager(
  environment: Readonly<Record<string, string | undefined>>,
  scheduler: Scheduler,
  notReadyBecause: () => string | undefined,
  failed: (reason: string) => void,
): ServiceManager {
  if (environment['NOTIFY_SOCKET'] === undefined) return { stopping: () => undefined }
  const notifier = spawn('sh', ['-c', NOTIFIER_SCRIPT], {
    // Inheriting standard error would switch it to blocking mode, for this process too.
    stdio: ['pipe', 'pipe', 'ignore'],
    env: environment,
  })
  let hasFailed = false
  const fail = (reason: string): void => {
    if (!hasFailed) failed(reason)
    hasFailed = true
  }
  notifier.on('error', ({ message }) => fail(message))
  notifier.stdin.on('error', ({ message }) => fail(message))
  notifier.stdout.setEncoding('utf8').on('data', (text: string) => fail(text.trim()))
  notifier.unref()
  // The helper must not keep this process alive.
  if (notifier.stdout instanceof Socket) notifier.stdout.unref()
  const notify = (fields: string, status: string): void => {
    notifier.stdin.write(`${fields}|${status.replaceAll('\n', ' ')}\n`)
  }
  const watchdogMs = Number(environment['WATCHDOG_USEC'] ?? 0) / 1000
  const pingIntervalMs = watchdogMs > 0 ? watchdogMs / 3 : PING_INTERVAL_MS
  let timer: Timer
  let wasReady = false
  let silentMs = Infinity
  const poll = (): void => {
    const reason = notReadyBecause()
    const becameReady = !wasReady && reason === undefined
    wasReady ||= reason === undefined
    if (becameReady || silentMs >= pingIntervalMs) {
      // Repeat the full state every time, because a datagram may be lost.
      const fields = wasReady
        ? 'READY=1 WATCHDOG=1'
        : `EXTEND_TIMEOUT_USEC=${START_EXTENSION_MS * 1000}`
      notify(fields, reason ?? 'ready')
      silentMs = 0
    }
    const nextMs = wasReady ? pingIntervalMs : POLL_INTERVAL_MS
    silentMs += nextMs
    timer = scheduler.after(nextMs, poll)
  }
  poll()
  return {
    stopping() {
      timer.cancel()
      notify('STOPPING=1', 'stopping')
    },
  }
}
