import assert from 'node:assert/strict'
import { timestamp } from '../../../src/base/ids.ts'
import type { AccessChange } from '../../../src/placement/state/access.ts'
import type { PlacementReply } from '../../../src/placement/commands/command.ts'
import { INVITATIONS_MAX, REVOKED_MAX } from '../../../src/placement/state/invitations.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import { send, started } from '../sample-commands.ts'

const HASH = 'ab'.repeat(32)
const KEY = { id: 'aa'.repeat(8), secret: 'bb'.repeat(32), madeAt: timestamp(1) }

const invite = (secretHash = HASH, at = 10): AccessChange => ({
  kind: 'invite',
  at: timestamp(at),
  invitation: { secretHash, hosts: ['db4.example'], until: timestamp(1000) },
  sealed: 'c2VhbGVk',
})
const take = (directory: string, at = 20, secretHash = HASH): AccessChange => ({
  kind: 'take-invitation',
  at: timestamp(at),
  secretHash,
  directory,
})
const revoke = (...serials: readonly string[]): AccessChange => ({
  kind: 'revoke',
  certificates: serials.map((serial) => ({ serial, name: 'node a', until: timestamp(500) })),
  voidsTokens: false,
})

describe('invitations', () => {
  let machine: PlacementMachine

  beforeEach(() => {
    machine = started()
    change({ kind: 'begin', admin: 'admin', key: KEY })
  })

  function change(wanted: AccessChange): PlacementReply {
    return send(machine, { kind: 'change-access', change: wanted })
  }

  function packetFor(wanted: AccessChange): string {
    const reply = change(wanted)
    if (reply.kind === 'error') return reply.message
    return reply.kind === 'access' ? (reply.sealed ?? 'nothing') : reply.kind
  }

  it('can be redeemed by one data directory, repeatedly until they expire', () => {
    change(invite())
    const packet = 'c2VhbGVk'
    assert.equal(packetFor(take('aaaaaaaa')), packet)
    const { version } = machine
    assert.equal(packetFor(take('aaaaaaaa')), packet)
    assert.equal(machine.version, version, 'a repeated request creates no new version')
    assert.match(packetFor(take('bbbbbbbb')), /has been used/)
    machine = PlacementMachine.fromSnapshot(machine.toSnapshot())
    assert.equal(packetFor(take('aaaaaaaa')), packet)
    assert.match(packetFor(take('aaaaaaaa', 1000)), /has expired/)
    assert.match(packetFor(take('aaaaaaaa', 20, 'cd'.repeat(32))), /does not know/)
  })

  it('are idempotent, and are deleted together with their packets', () => {
    change(invite())
    const before = machine.toSnapshot()
    change(invite())
    assert.equal(JSON.stringify(machine.view.access).includes('c2VhbGVk'), false)
    assert.equal(machine.view.access!.invitations.length, 1)
    assert.ok(before.includes('c2VhbGVk'))
    change({ kind: 'withdraw-invitation', secretHash: HASH })
    assert.equal(machine.toSnapshot().includes('c2VhbGVk'), false)
    assert.match(packetFor(take('aaaaaaaa')), /withdrawn/)
    change(invite())
    change({ kind: 'forget-expired', at: timestamp(999) })
    assert.equal(machine.view.access!.invitations.length, 1)
    change({ kind: 'forget-expired', at: timestamp(1000) })
    assert.equal(machine.toSnapshot().includes('c2VhbGVk'), false)
  })

  it('are limited in number, not counting expired ones', () => {
    const hash = (number: number) => number.toString(16).padStart(64, '0')
    for (let number = 0; number < INVITATIONS_MAX; number++) change(invite(hash(number)))
    assert.match(packetFor(invite()), /withdraw some/)
    assert.equal(packetFor(invite(HASH, 1001)), 'nothing')
  })

  it('that are malformed are rejected', () => {
    const wrong = [
      { ...invite(), sealed: '<>' },
      { ...invite(), invitation: { secretHash: HASH, hosts: [], until: timestamp(1) } },
      { ...invite('short') },
      { ...take('no hex') },
      { kind: 'revoke', certificates: [], voidsTokens: true },
      revoke('xyz'),
    ]
    for (const each of wrong as AccessChange[]) {
      const reply = change(each)
      assert.equal(reply.kind === 'error' && reply.error, 'INVALID_ARGUMENT', JSON.stringify(each))
    }
  })

  it('are independent of revocations, which are stored once each until they expire', () => {
    change(revoke('AB01', 'AB02', 'AB01'))
    change(revoke('AB02'))
    const serials = () => machine.view.access!.revoked.map(({ serial }) => serial)
    assert.deepEqual(serials(), ['AB01', 'AB02'])
    const many = Array.from({ length: REVOKED_MAX }, (_, at) => at.toString(16).padStart(6, '0'))
    assert.match(packetFor(revoke(...many.map((serial) => serial.toUpperCase()))), /rotate the CA/)
    change({ kind: 'forget-expired', at: timestamp(500) })
    assert.deepEqual(serials(), [])
  })
})
