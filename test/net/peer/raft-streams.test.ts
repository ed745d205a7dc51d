import assert from 'node:assert/strict'
import type { Writable } from 'node:stream'
import sinon from 'sinon'
import { RaftSender, type RaftStreamOptions } from '../../../src/net/peer/raft-streams.ts'
import { HeartbeatOutbox } from '../../../src/server/common/peers/heartbeat-outbox.ts'
import { nodeId } from '../../../src/base/ids.ts'

describe('the sender of a Raft stream', () => {
  it('does not hold a heartbeat until the end of the turn', () => {
    const call = { write: sinon.spy() }
    const options = { scheduler: { afterTurn: sinon.spy() }, clockReading: () => 1, bootId: 'a' }
    const sender = new RaftSender(
      call as unknown as Writable,
      options as unknown as RaftStreamOptions,
    )
    const outbox = new HeartbeatOutbox({
      transport: {
        sendPeerHeartbeat: (_to, heartbeat) => void sender.sendPeerHeartbeat(heartbeat),
      },
      bootId: 'a',
      recoveryEpoch: () => 0,
      mapVersion: () => 0,
    })
    outbox.to(nodeId(2))
    outbox.flush()
    assert.equal(call.write.callCount, 2, 'the frame with the boot id, and the heartbeat')
  })
})
