import assert from 'node:assert/strict'
import { Encoding, TURN_BYTES } from '../../../../src/server/services/intake/encoding.ts'

describe('the encoding of large responses', () => {
  it('takes a bounded number of bytes in each turn, in order, and then starts at once again', () => {
    const atEnd: (() => void)[] = []
    const encoding = new Encoding({ endOfTurn: (run) => void atEnd.push(run) })
    const encoded: number[] = []
    const endTurn = (): void => atEnd.splice(0).forEach((run) => run())
    const shares = [0.5, 0.5, 3, 0.25, 0.25]
    shares.forEach((share, at) => encoding.run(share * TURN_BYTES, () => encoded.push(at)))

    const turns: number[][] = []
    while (atEnd.length > 0) {
      turns.push(encoded.splice(0))
      endTurn()
    }
    assert.deepEqual(turns, [[0, 1], [2], [3, 4]])

    encoding.run(TURN_BYTES, () => encoded.push(5))
    assert.deepEqual(encoded, [5])
  })
})
