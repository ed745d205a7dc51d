/** Plans a restore: what it would load, and what prevents it. Changes nothing. */
import { replacedName } from '../../base/replaced-name.ts'
import { BackupError } from '../errors.ts'
import { Catalog } from '../repository/catalog.ts'
import { storedBytesOf, totalsOf } from '../repository/manifest.ts'
import type { Repository } from '../repository/repository.ts'
import { problemsOf } from '../repository/verify.ts'
import { definitionWarnings } from './definitions.ts'
import { importsOf, interruptedAt, labelOf } from './imports.ts'
import { filesOfSource, findMoment } from './moment.ts'
import { nameConflicts, obstaclesOf, versionWarnings, warningsOf } from './obstacles.ts'
import type { PlannedKeyspace, RestorePlan, RestoreRequest, Target } from './plan-types.ts'

const KEYSPACE_NAME = /^[A-Za-z][A-Za-z0-9._-]{0,63}$/
/** Describes the clocks of the source cluster, and is never restored. */
const CLOCK_SETTING = 'clockShiftMs'

export async function planRestore(
  repository: Repository,
  target: Target,
  request: RestoreRequest,
): Promise<RestorePlan> {
  checkRequest(request)
  const catalog = await Catalog.load(repository)
  const facts = await target.client.call('ListImports')
  const imports = importsOf(facts)
  const at = request.at ?? interruptedAt(repository.descriptor.id, imports, request)
  const moment = findMoment(catalog, at, request.keyspaces)
  const taken = new Set([
    ...facts.keyspaces,
    ...moment.sources.map(({ keyspace }) => keyspace.name),
  ])
  const keyspaces = moment.sources.map((source): PlannedKeyspace => {
    const name = request.into ?? source.keyspace.name
    const subject = {
      repository: repository.descriptor.id,
      asOf: moment.at,
      source: source.keyspace.id,
      name,
    }
    const label = labelOf(subject, imports, request)
    const files = filesOfSource(source)
    const { rows, bytes: rowBytes } = totalsOf(files)
    return {
      source,
      name,
      label,
      rows,
      rowBytes,
      storedBytes: storedBytesOf(files),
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
  const changes = request.withSettings ? settings : {}
  const plan = {
    retentionMsMin: { ...current, ...changes }['transactionLifetimeMs'] ?? 0,
    moment,
    keyspaces,
    settings,
    now: facts.now,
    diskFreeBytes: facts.diskFreeBytes,
    diskBytes: keyspaces.reduce((sum, { rowBytes }) => sum + rowBytes, 0) * facts.replicas,
  }
  return {
    ...plan,
    obstacles: [
      ...(request.replace ? [] : await nameConflicts(target, keyspaces)),
      ...obstaclesOf(plan, request, facts),
      ...(Object.keys(changes).length === 0 ? [] : await target.settingsObstacles(changes)),
    ],
    warnings: [
      ...versionWarnings(plan, facts),
      ...warningsOf(plan, request, imports),
      ...(await definitionWarnings(target, keyspaces)),
      ...problemsOf(catalog).map(({ message }) => `in the repository, ${message}`),
    ],
  }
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

/** A name for the replaced keyspace that is not in `taken`, to which it is then added. */
function freeName(name: string, now: number, taken: Set<string>): string {
  for (let number = 1; ; number++) {
    const candidate = replacedName(name, now, number)
    if (taken.has(candidate)) continue
    taken.add(candidate)
    return candidate
  }
}
