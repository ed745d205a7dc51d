/** Plans a restore: what it would load, and what is in the way. Changes nothing. */
import { isoTime } from '../../base/clock.ts'
import type { BackupClient } from '../../client/api/backup-client.ts'
import { describeTime } from '../../versions/describe.ts'
import { BackupError } from '../errors.ts'
import { Catalog } from '../repository/catalog.ts'
import { storedBytesOf, totalsOf } from '../repository/manifest.ts'
import type { Repository } from '../repository/repository.ts'
import { problemsOf } from '../repository/verify.ts'
import { filesOfSource, findMoment, type KeyspaceSource, type Moment } from './moment.ts'

const KEYSPACE_NAME = /^[A-Za-z][A-Za-z0-9._-]{0,63}$/
const NAME_LENGTH_MAX = 64
/** Describes the clocks of the source cluster, and is never restored. */
const CLOCK_SETTING = 'clockShiftMs'

export interface RestoreRequest {
  /** Undefined = the moment of an interrupted restore, or else the newest one. */
  readonly at: number | undefined
  /** Undefined = all. */
  readonly keyspaces: readonly string[] | undefined
  /** The new name of the only keyspace. */
  readonly into: string | undefined
  readonly replace: boolean
  readonly withUsers: boolean
  readonly withSettings: boolean
}

/** The cluster that receives the data. */
export interface Target {
  readonly client: BackupClient
  /** Whether the keyspace `default` is known to have no keys. */
  readonly isDefaultEmpty: () => Promise<boolean>
  /** Undefined if the caller may not read them. */
  readonly settings: () => Promise<Readonly<Record<string, number>> | undefined>
  readonly changeSettings: (settings: Readonly<Record<string, number>>) => Promise<void>
}

export interface PlannedKeyspace {
  readonly source: KeyspaceSource
  readonly name: string
  /** The name that the live keyspace gets; undefined if there is none. */
  readonly replacedName: string | undefined
  /** Identifies the hidden keyspace. */
  readonly label: string
  readonly isResumed: boolean
  /** The rows to read, including superseded versions, and their stored and encoded sizes. */
  readonly rows: number
  readonly storedBytes: number
  readonly rowBytes: number
}

export interface RestorePlan {
  readonly moment: Moment
  readonly keyspaces: readonly PlannedKeyspace[]
  /** The backed-up settings that differ from the cluster's. */
  readonly settings: Readonly<Record<string, number>>
  /** An estimate for all replicas, and the free space of all nodes. */
  readonly diskBytes: number
  readonly diskFreeBytes: number
  readonly obstacles: readonly string[]
  readonly warnings: readonly string[]
  /** The target cluster's time. */
  readonly now: number
}

type Facts = Awaited<ReturnType<BackupClient['listImports']>>

/** The hidden keyspace of an unfinished restore. */
export interface Import {
  readonly keyspace: number
  readonly label: string
  readonly asOf: number
}

export function importsOf({ imports }: Facts): Import[] {
  return imports.map(({ keyspace, label, asOf }) => ({
    keyspace: keyspace!,
    label: label!,
    asOf: asOf!,
  }))
}

export async function planRestore(
  repository: Repository,
  target: Target,
  request: RestoreRequest,
): Promise<RestorePlan> {
  checkRequest(request)
  const catalog = await Catalog.load(repository)
  const facts = await target.client.listImports()
  const imports = importsOf(facts)
  const at = request.at ?? interruptedAt(repository, imports, request)
  const moment = findMoment(catalog, at, request.keyspaces)
  const taken = new Set([
    ...facts.keyspaces,
    ...moment.sources.map(({ keyspace }) => keyspace.name),
  ])
  const keyspaces = moment.sources.map((source): PlannedKeyspace => {
    const name = request.into ?? source.keyspace.name
    const label = [repository.descriptor.id, moment.at, source.keyspace.id, name].join('/')
    const files = filesOfSource(source)
    const { rows, bytes: rowBytes } = totalsOf(files)
    return {
      ...{ source, name, label, rows, rowBytes, storedBytes: storedBytesOf(files) },
      replacedName: facts.keyspaces.includes(name) ? freeName(name, facts.now, taken) : undefined,
      isResumed: imports.some((it) => it.label === label),
    }
  })
  const current = await target.settings()
  const settings = Object.fromEntries(
    Object.entries(moment.cluster.settings).filter(([name, value]) => {
      if (name === CLOCK_SETTING) return false
      return current === undefined
        ? request.withSettings
        : name in current && current[name] !== value
    }),
  )
  const plan = {
    ...{ moment, keyspaces, settings, now: facts.now, diskFreeBytes: facts.diskFreeBytes },
    diskBytes: keyspaces.reduce((sum, { rowBytes }) => sum + rowBytes, 0) * facts.replicas,
  }
  return {
    ...plan,
    obstacles: [
      ...(request.replace ? [] : await namesInTheWay(target, keyspaces)),
      ...obstaclesOf(plan, request, facts),
    ],
    warnings: [
      ...warningsOf(plan, request, imports),
      ...problemsOf(catalog).map(({ message }) => `in the repository, ${message}`),
    ],
  }
}

/** Every cluster has the keyspace `default`, so it is in the way only if it has keys. */
export async function namesInTheWay(
  target: Target,
  keyspaces: readonly PlannedKeyspace[],
): Promise<string[]> {
  const obstacles: string[] = []
  for (const { name, replacedName } of keyspaces) {
    if (replacedName === undefined || (name === 'default' && (await target.isDefaultEmpty())))
      continue
    obstacles.push(
      `keyspace ${name} exists; swap it with --replace, or restore beside it with --keyspace and --into`,
    )
  }
  return obstacles
}

function checkRequest({ into, keyspaces }: RestoreRequest): void {
  if (into === undefined) return
  if (keyspaces?.length !== 1)
    throw new BackupError('invalid', '--into needs exactly one --keyspace')
  if (KEYSPACE_NAME.test(into)) return
  throw new BackupError(
    'invalid',
    '--into must be a keyspace name: a letter, then up to 63 letters, digits, dots, dashes or underscores',
  )
}

/** The moment of the newest unfinished restore of these keyspaces from this repository. */
function interruptedAt(
  { descriptor }: Repository,
  imports: readonly Import[],
  { into, keyspaces }: RestoreRequest,
): number | undefined {
  const names = into === undefined ? keyspaces : [into]
  return imports.findLast(({ label }) => {
    const [repository, , , name = ''] = label.split('/')
    return repository === descriptor.id && (names?.includes(name) ?? true)
  })?.asOf
}

type Draft = Omit<RestorePlan, 'obstacles' | 'warnings'>

function obstaclesOf(
  { moment, keyspaces, now }: Draft,
  request: RestoreRequest,
  facts: Facts,
): string[] {
  const obstacles: string[] = []
  if (moment.at > now) {
    obstacles.push(
      `the moment is later than the time of this cluster, ${describeTime(now)}; check the clocks`,
    )
  }
  if (keyspaces.length === 0) obstacles.push('the repository has no keyspace at this moment')
  // The stored size is a lower bound: superseded versions aside, the nodes compress no better.
  const leastBytes = keyspaces
    .filter(({ isResumed }) => !isResumed)
    .reduce((sum, { source }) => sum + storedBytesOf(source.copy.files), 0)
  if (facts.diskFreeBytes > 0 && leastBytes * facts.replicas > facts.diskFreeBytes) {
    obstacles.push('the nodes do not have enough free disk space; free space or add nodes')
  }
  if (request.withUsers && moment.cluster.access === undefined) {
    obstacles.push('the backup has no users, because its cluster was insecure; omit --with-users')
  } else if (request.withUsers && !facts.secure) {
    obstacles.push('this cluster is insecure and cannot have users; omit --with-users')
  }
  return obstacles
}

function warningsOf(plan: Draft, request: RestoreRequest, imports: readonly Import[]): string[] {
  const warnings: string[] = []
  if (plan.keyspaces.some(({ isResumed }) => isResumed)) {
    warnings.push(
      `resuming the interrupted restore to ${describeTime(plan.moment.at)}; "kvctl restore --abort" discards it`,
    )
  }
  const others = imports.filter(({ label }) => plan.keyspaces.every((it) => it.label !== label))
  for (const at of new Set(others.map(({ asOf }) => asOf))) {
    warnings.push(
      `another restore, with --at ${describeTime(at)}, is running or was interrupted; "kvctl restore --abort" discards it`,
    )
  }
  if (plan.diskFreeBytes > 0 && plan.diskBytes > plan.diskFreeBytes) {
    warnings.push('the nodes may not have enough free disk space')
  }
  const settings = Object.entries(plan.settings).map(([name, value]) => `${name}=${value}`)
  if (settings.length > 0 && !request.withSettings) {
    warnings.push(
      `the backup has other settings (${settings.join(', ')}); --with-settings restores them`,
    )
  }
  return warnings
}

/** A name such as `orders-replaced-20270131T120000`, which is added to `taken`. */
function freeName(name: string, now: number, taken: Set<string>): string {
  const time = isoTime(now).replace(/[-:]|\..*/g, '')
  for (let number = 1; ; number++) {
    const suffix = `-replaced-${time}${number === 1 ? '' : `-${number}`}`
    const candidate = name.slice(0, NAME_LENGTH_MAX - suffix.length) + suffix
    if (taken.has(candidate)) continue
    taken.add(candidate)
    return candidate
  }
}
