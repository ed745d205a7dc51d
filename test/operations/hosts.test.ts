/**
 * The life of one secure cluster on hosts that run real systemd. It is deployed with the package of
 * the previous release, and then upgraded to this one.
 *
 * Each chapter continues with the cluster that the previous one leaves. Clients run throughout and
 * none of their requests may fail, and every shard must stay on three hosts. Its backup, on a real
 * S3 server, finally restores it into a successor.
 *
 * One host also fails in the middle of a command, which must name the host, the problem and the
 * remedy, and must succeed after the repair. test/deploy/faults.test.ts does this to the others.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { EXIT_CONFLICT } from '../../src/base/exit.ts'
import { hostsAllowed } from '../e2e/harness/hosts.ts'
import { changes } from './hosts/changes.ts'
import { deployment, installation } from './hosts/deployment.ts'
import { Drill } from './hosts/drill.ts'
import { failures } from './hosts/failures.ts'
import { replacement } from './hosts/replacement.ts'
import { FINAL, NAME, Story } from './hosts/story.ts'
import { upgrades } from './hosts/upgrades.ts'

describe('a cluster on hosts with systemd', function () {
  this.timeout(360_000)
  const story = new Story()
  const drill = new Drill(story)

  before(async function () {
    if (!hostsAllowed()) this.skip()
    await story.begin()
  })
  afterEach(function () {
    if (this.currentTest?.state === 'failed') story.showJournals()
  })
  after(() => story.end())

  describe('deployment', () => deployment(story))
  describe('upgrades', () => upgrades(story))
  describe('the installation', () => installation(story))
  describe('failures', () => failures(story))
  describe('changes', () => changes(story))
  describe('a replacement', () => replacement(story))
  describe('the backup', () => drill.beforeTheLoss())
  describe('the end', () => {
    it('is destroyed only if its name is confirmed', async () => {
      const { administrator } = story
      await story.stopLoad()
      await administrator.expectExit(EXIT_CONFLICT, 'destroy', '--yes', 'other')
      assert.equal((await administrator.kvctl('get', 'greeting')).trim(), 'hello')
      await administrator.deploy('destroy', '--yes', NAME)
      assert.equal(existsSync(story.pathOf(`${NAME}-tls`)), false)
      for (const id of FINAL) story.assertErased(id)
    })
  })
  describe('its successor', () => drill.afterTheLoss())
})
