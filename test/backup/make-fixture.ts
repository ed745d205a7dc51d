/** Writes the fixture of the current repository format. It never replaces an existing one. */
import { execFileSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { REPOSITORY_FORMAT } from '../../src/backup/repository/file-format.ts'
import { SecureCluster } from '../e2e/harness/secure-cluster.ts'
import { FIXTURE_KEY, FIXTURES, textOf, type ExpectedMoment } from './fixture.ts'
import { contentsOf } from './support.ts'

const archive = join(FIXTURES, `repository-${REPOSITORY_FORMAT}.tar.gz`)
if (existsSync(archive)) throw new Error(`${archive} exists`)
const site = await SecureCluster.start({ nodes: 1, shards: 2 })
try {
  const { directory } = site.cluster
  const client = await site.cluster.connect({ actor: 'ada' })
  const moments: ExpectedMoment[] = []
  const kvctl = (line: string, input = '') => site.kvctl(line.split(' '), input)
  const backUp = async (flags = ''): Promise<void> => {
    await kvctl(`backup create plain${flags}`)
    await kvctl(`backup create encrypted --key-file key${flags}`)
  }
  const remember = async (...names: string[]): Promise<void> => {
    const { timestamp: at } = await client.increment('moments')
    const keyspaces: Record<string, string> = {}
    for (const name of names) keyspaces[name] = textOf(await contentsOf(client, name))
    moments.push({ at, keyspaces })
  }
  writeFileSync(join(directory, 'key'), FIXTURE_KEY, { mode: 0o600 })
  await kvctl('role add readers')
  await kvctl('role grant readers read --prefix eu:')
  await kvctl('user add report --role readers --password', 'correct horse battery\n')
  await client.put('text', 'grüß dich')
  await client.put(Uint8Array.of(0, 255), Uint8Array.of(1, 2, 3))
  await client.put('expiring', 'later', { expiry: 7_000_000_000_000_000 })
  await client.listAppend('list', ['a', 2n])
  await backUp()
  await remember('default')
  await kvctl('keyspace create orders')
  await client.put('order', 'one', { keyspace: 'orders' })
  await client.delete('text')
  await remember('default', 'orders')
  await backUp(' --incremental')
  await kvctl('restore plain --keyspace orders --into copy')
  await kvctl('keyspace drop orders --yes')
  await client.listAppend('list', ['c'])
  await remember('default', 'copy')
  await backUp(' --incremental')
  writeFileSync(join(directory, 'expected.json'), JSON.stringify(moments))
  // The lock files name this host.
  execFileSync('tar', [
    '-czf',
    archive,
    '--exclude=locks',
    '-C',
    directory,
    'plain',
    'encrypted',
    'expected.json',
  ])
} finally {
  await site.destroy()
}
