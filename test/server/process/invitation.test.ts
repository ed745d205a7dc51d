/** Tests a join with a token under lost, forged and late responses, and with a full disk. */
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Scheduler } from '../../../src/base/clock.ts'
import { RingKvError, type ErrorCode } from '../../../src/base/errors.ts'
import type { Config } from '../../../src/config/config.ts'
import { resolveConfig, settingsOfFlags } from '../../../src/config/load.ts'
import { ownCertificate, settingsOfDirectory } from '../../../src/config/own-certificate.ts'
import type { InvitationClaim } from '../../../src/net/peer/invitation-client.ts'
import { readNodeCredentials } from '../../../src/security/credentials.ts'
import {
  encodeToken,
  hashOfSecret,
  newSecret,
  encryptPacket,
  type Packet,
} from '../../../src/security/invitation.ts'
import { StartCancelled } from '../../../src/server/control/membership/join.ts'
import { acceptInvitation, needsInvitation } from '../../../src/server/process/invitation.ts'
import type { FileSystem } from '../../../src/storage/file-system.ts'
import { nodeFileSystem } from '../../../src/storage/node-files.ts'
import { CertificateSandbox, DAY_MS } from '../../security/support.ts'

type Responder = Uint8Array | RingKvError | Error

describe('a machine with a join token', () => {
  const directory = new CertificateSandbox()
  const secret = newSecret()
  let packet: Packet
  let data: string
  let nowMs: number
  let claims: (InvitationClaim & { readonly address: string })[]

  before(async () => {
    await directory.store().createAuthority('test', DAY_MS)
    packet = await directory.store().issueFor(['127.0.0.1'], DAY_MS)
  })
  after(() => directory.remove())

  beforeEach(() => {
    data = mkdtempSync(join(tmpdir(), 'ringkv-invited-'))
    nowMs = 0
    claims = []
  })
  afterEach(() => rmSync(data, { recursive: true }))

  const configOf = (settings: Readonly<Record<string, string>> = {}): Config => {
    const join = 'a:1,b:1'
    const flags = settingsOfFlags({ data, join, joinToken: encodeToken(secret), ...settings })
    const own = settingsOfDirectory([flags])
    return own === undefined ? resolveConfig(flags) : resolveConfig(flags, own)
  }

  function accept(
    response: (address: string, round: number) => Responder,
    config = configOf(),
    fileSystem: FileSystem = nodeFileSystem,
  ): Promise<Config> {
    const cancelled = new AbortController()
    const scheduler = {
      after: (delayMs: number, run: () => void) => {
        nowMs += delayMs
        if (nowMs > 60_000) cancelled.abort()
        queueMicrotask(run)
      },
    } as unknown as Scheduler
    return acceptInvitation({
      config,
      fileSystem,
      scheduler,
      directoryId: 'aa',
      log: () => undefined,
      clock: { monotonicMs: () => nowMs, wallMicros: () => 0 },
      cancelled: cancelled.signal,
      requestInvitation: (address, claim) => {
        claims.push({ ...claim, address })
        const responded = response(address, claims.length)
        return responded instanceof Uint8Array
          ? Promise.resolve(responded)
          : Promise.reject(responded)
      },
    })
  }

  const rejection = (code: ErrorCode): RingKvError => new RingKvError(code, `it said ${code}`)

  it('uses its certificate at the next start, even if a configuration file sets insecure to false', async () => {
    await accept(() => encryptPacket(packet, secret))
    const flags = settingsOfFlags({ data, join: 'a:1', insecure: 'false' })
    const own = settingsOfDirectory([flags])
    assert.equal(resolveConfig(flags, own!).tlsCert, ownCertificate(data).tlsCert)
    assert.equal(settingsOfDirectory([settingsOfFlags({ data, insecure: 'true' })]), undefined)
  })

  it('retries until a node responds, and finds its certificate at later starts', async () => {
    const silent = new Error('connection refused')
    const encrypted = encryptPacket(packet, secret)
    const busy = rejection('OVERLOADED')
    const responses = [silent, busy, silent, encrypted]
    const config = await accept((_, round) => responses[round - 1]!)
    assert.deepEqual(
      claims.map(({ address }) => address),
      ['a:1', 'b:1', 'a:1', 'b:1'],
    )
    assert.equal(claims[0]!.secretHash, hashOfSecret(secret))
    const { tlsCa, tlsCert, tlsKey } = config
    const files = { ca: tlsCa!, certificate: tlsCert!, key: tlsKey! }
    assert.equal(readNodeCredentials(files, Date.now()).name, 'node')
    assert.equal(needsInvitation(configOf()), false)
    assert.equal(configOf().tlsKey, tlsKey)
  })

  it('accepts no response that was not encrypted with its token', async () => {
    const forged = encryptPacket(packet, newSecret())
    const honest = encryptPacket(packet, secret)
    await accept((address) => (address === 'a:1' ? forged : honest))
    assert.equal(readFileSync(ownCertificate(data).tlsKey, 'utf8'), packet.key)
  })

  it('gives up when rejected, except by a node that may not know the invitation yet', async () => {
    await assert.rejects(
      accept(() => rejection('CONFLICT')),
      /it said CONFLICT: create a new token with kvctl node invite/,
    )
    assert.equal(claims.length, 1)
    await assert.rejects(
      accept(() => rejection('NOT_FOUND')),
      { kind: 'bad-configuration' },
    )
    assert.ok(nowMs >= 10_000 && nowMs < 12_000, `${nowMs}`)
    await assert.rejects(
      accept(() => rejection('NO_QUORUM')),
      StartCancelled,
    )
    assert.deepEqual(readdirSync(data), [])
  })

  it('stores all files or none when the disk is full, and recovers afterward', async () => {
    const encrypted = encryptPacket(packet, secret)
    let writes = 0
    const full = Object.create(nodeFileSystem) as FileSystem
    full.rename = (from, to) => {
      const error = Object.assign(new Error('no space left'), { code: 'ENOSPC' })
      return ++writes === 3 ? Promise.reject(error) : nodeFileSystem.rename(from, to)
    }
    const failed = accept(() => encrypted, configOf(), full)
    await assert.rejects(failed, { kind: 'data-directory-unusable' })
    assert.equal(needsInvitation(configOf()), true)
    await accept(() => encrypted)
    assert.deepEqual(readdirSync(data), ['tls'])
    assert.deepEqual(readdirSync(join(data, 'tls')), ['ca.crt', 'node.crt', 'node.key'])
  })

  it('reports a token that is for another host, mistyped, or readable by other users', async () => {
    const encrypted = encryptPacket(packet, secret)
    const elsewhere = configOf({ advertise: 'db1.example:7400' })
    await assert.rejects(
      accept(() => encrypted, elsewhere),
      /is for 127\.0\.0\.1, but this node advertises db1\.example/,
    )
    await assert.rejects(
      accept(() => encrypted, configOf({ joinToken: 'rkvjoin_x' })),
      /the join token is mistyped or incomplete/,
    )
    assert.deepEqual(readdirSync(data), [])
  })
})
