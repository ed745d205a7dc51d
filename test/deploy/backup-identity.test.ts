import assert from 'node:assert/strict'
import { RingKvError } from '../../src/base/errors.ts'
import { awaitBackupUser, BACKUP_USER } from '../../src/deploy/backup/identity.ts'
import { fakeAdmin } from '../client/fake-admin.ts'

const WAITER = { notify: () => undefined, throwIfAborted: () => undefined }

describe('the wait for the user of the backup service', () => {
  it('lasts until the node knows the user and its role', async () => {
    const lists = [[], [{ name: BACKUP_USER }], [{ name: BACKUP_USER, roles: [BACKUP_USER] }]]
    await awaitBackupUser(fakeAdmin({ ListUsers: () => ({ users: lists.shift() }) }), WAITER)
    assert.deepEqual(lists, [])
  })

  it('ends if the node does not respond', async () => {
    const listUsers = () => Promise.reject(new RingKvError('NO_QUORUM', 'no response'))
    await assert.doesNotReject(awaitBackupUser(fakeAdmin({ ListUsers: listUsers }), WAITER))
  })

  it('fails if the command is interrupted', async () => {
    const waiter = { ...WAITER, throwIfAborted: () => assert.fail('interrupted') }
    const node = fakeAdmin({ ListUsers: () => ({ users: [] }) })
    await assert.rejects(awaitBackupUser(node, waiter), /interrupted/)
  })
})
