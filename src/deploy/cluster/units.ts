/** The systemd units of a host's nodes: their states, and why a node exited. */
import { printableLines } from '../../base/printable.ts'
import type { Remote } from '../remote/ssh.ts'
import type { Host, Node } from '../topology/topology.ts'

const PROPERTIES = 'Id,ActiveState,SubState,NRestarts,Job,StatusText'
/** Journal lines that are searched for the last exit. A restarted node logs further lines. */
const JOURNAL_LINES = 200
/** Maximum number of a node's lines that an error quotes. */
const QUOTED_LINES_MAX = 10

export interface Unit {
  /** `crashed` means that the process has failed, whether or not systemd will restart it. */
  readonly state: 'ready' | 'starting' | 'stopping' | 'stopped' | 'crashed'
  /** Number of automatic restarts since an administrator last started the node. */
  readonly restarts: number
  /** Why the node is not ready, as it last reported to systemd; may be empty. */
  readonly status: string
}

/** Units by node address. */
export type Units = ReadonlyMap<string, Unit>

export function isDown({ state }: Unit): boolean {
  return state === 'stopped' || state === 'crashed'
}

/**
 * Whether the node is down after a failure, or has been restarted since `before`. The count reveals
 * a crash that fell between two polls.
 */
export function hasCrashed(unit: Unit, before: Unit): boolean {
  return unit.state === 'crashed' || unit.restarts > before.restarts
}

export async function unitsOn(remote: Remote, host: Host): Promise<Units> {
  const names = host.nodes.map(({ port }) => `ringkv@${port}.service`).join(' ')
  const command = `systemctl show --property ${PROPERTIES} ${names}`
  return readUnits(await remote.run(host, { name: { command }, variables: {} }), host.nodes)
}

/** Parses the output of `systemctl show`, which has one paragraph per unit. */
export function readUnits(text: string, nodes: readonly Node[]): Units {
  const paragraphs = text.split('\n\n')
  return new Map(
    nodes.map(({ address, port }): [string, Unit] => {
      const own = paragraphs.find((each) => each.split('\n').includes(`Id=ringkv@${port}.service`))
      if (own === undefined) throw new Error(`systemd did not report on ringkv@${port}`)
      return [address, readUnit(own)]
    }),
  )
}

export function readUnit(paragraph: string): Unit {
  const field = (name: string): string => RegExp(`^${name}=(.*)$`, 'm').exec(paragraph)?.[1] ?? ''
  const state = stateOf(field('ActiveState'), field('SubState'), field('Job') !== '')
  return { state, restarts: Number(field('NRestarts')), status: field('StatusText') }
}

function stateOf(active: string, sub: string, hasJob: boolean): Unit['state'] {
  // Between two attempts a unit is "activating", like one that is starting.
  if (active === 'failed' || sub.startsWith('auto-restart')) return 'crashed'
  if (active === 'active' || active === 'reloading') return 'ready'
  if (active === 'deactivating') return 'stopping'
  // A unit stays inactive while its start job is queued.
  return active === 'activating' || hasJob ? 'starting' : 'stopped'
}

export function journalOf(remote: Remote, host: Host, { port }: Node): Promise<string> {
  const command = `journalctl --unit ringkv@${port} --lines ${JOURNAL_LINES} --no-pager --output cat`
  return remote.run(host, { name: { command }, variables: {} })
}

export function lastLinesOf(journal: string): string {
  return printableLines(journal.trimEnd().split('\n').slice(-QUOTED_LINES_MAX).join('\n'))
}

/**
 * Describes the last failure in a unit's journal, on one line: the error that the process printed,
 * and its exit status. Lines of earlier and later runs are ignored.
 */
export function lastFailureIn(journal: string): string {
  const runs = journal.split(/^Starting .*RingKV (?:node|backup).*$/m)
  const run = runs.findLast((each) => each.includes(': Failed with result '))
  if (run === undefined) return 'its journal does not show why'
  const lines = run.split('\n').filter((line) => line.trim() !== '' && !line.startsWith('{'))
  const isOfSystemd = (line: string): boolean =>
    /^(ringkv\S+\.service: (?!Failed (at|to) )|(Started|Stopp\w+|Failed to start) .*RingKV (node|backup))/.test(
      line,
    )
  const printed = lines.filter((line) => !isOfSystemd(line) && !/^\s+(at |\d+: 0x)/.test(line))
  const own = printed.filter((line) => line.startsWith('kvd: '))
  const error = (own.length > 0 ? own : printed).slice(0, QUOTED_LINES_MAX).join('; ')
  const result = /: Failed with result '(.*)'/.exec(run)?.[1] ?? 'unknown'
  const status = /: Main process exited, .*status=(\w+)(\/\w+)?/.exec(run)
  const how =
    result === 'exit-code' && status !== null
      ? `exit code ${status[1]!}`
      : `${result}${status?.[2] === undefined ? '' : `, SIG${status[2].slice(1)}`}`
  return printableLines(error === '' ? how : `${error} (${how})`)
}
