/** The backup of the story's cluster: a real S3 server on the hosts' network, and the secrets. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Hosts } from '../../e2e/harness/hosts.ts'
import { S3Server } from '../../e2e/harness/s3-server.ts'

export class StoryBackup {
  readonly server: S3Server
  /** The `backup` section of the topology file, without `host`. */
  readonly section: Readonly<Record<string, string>>
  /** What kvctl needs to read the repository. */
  readonly variables: Readonly<Record<string, string>>
  readonly repository: string
  /** The id of the host that runs the service. */
  host = 2
  private readonly key = randomBytes(32).toString('hex')

  private constructor(server: S3Server, folder: string) {
    this.server = server
    this.repository = server.url('prod')
    const files = { keyFile: 'backup.key', credentialsFile: 'backup.env' }
    const lines = Object.entries(server.variables).map(([name, value]) => `${name}=${value}\n`)
    writeFileSync(join(folder, files.credentialsFile), lines.join(''), { mode: 0o600 })
    writeFileSync(join(folder, files.keyFile), `${this.key}\n`, { mode: 0o600 })
    this.section = { repository: this.repository, segmentEvery: '5s', keep: '14d', ...files }
    this.variables = { ...server.variables, RINGKV_BACKUP_KEY_FILE: join(folder, files.keyFile) }
  }

  static async start(hosts: Hosts): Promise<StoryBackup> {
    return new StoryBackup(await S3Server.start(hosts.ownAddress, hosts.enter), hosts.folder)
  }

  assertNoSecretIn(text: string): void {
    for (const secret of [this.key, this.server.variables['AWS_SECRET_ACCESS_KEY']!]) {
      assert(!text.includes(secret), `a secret is in: ${text}`)
    }
  }
}
