import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { ByteReader, ByteWriter, MalformedBytes } from '../../src/base/bytes.ts'
import { popList } from '../../src/versions/list-access.ts'
import { editValue } from '../../src/versions/operations.ts'
import {
  CHUNK_BYTES,
  chunksOf,
  encodeChunks,
  heldChunks,
  Chunks,
} from '../../src/versions/types/list-chunks.ts'
import { diffChunks } from '../../src/versions/types/list-diff.ts'
import { LIST, listLength, sliceList } from '../../src/versions/types/list.ts'
import { readValue, valueBytes, valuesEqual, writeValue } from '../../src/versions/value-codec.ts'
import type { ListValue, Scalar } from '../../src/versions/value.ts'
import { NEWEST_RULES } from '../../src/versions/evaluation-rules.ts'

/** Few distinct values, so that lists repeat themselves. Some are larger than a chunk. */
const anElement: fc.Arbitrary<Scalar> = fc.nat(40).map((n) => {
  if (n < 5) return { type: 'int', value: BigInt(n) }
  if (n < 12) return { type: 'bytes', value: Buffer.alloc(n === 5 ? 5000 : 30 * n, n % 4) }
  return { type: 'string', value: (n % 2 === 0 ? 'é' : 'e').repeat(5 * (n - 12)) }
})
const someElements = fc.array(anElement, { maxLength: 12 })
const anEdit = fc.oneof(
  fc.record({ op: fc.constantFrom('append', 'prepend', 'remove'), elements: someElements }),
  fc.record({ op: fc.constant('slice'), front: fc.nat(5), back: fc.nat(5) }),
)
const aHistory = fc.tuple(
  fc.array(anElement, { minLength: 20, maxLength: 150, size: 'max' }),
  fc.array(anEdit, { maxLength: 12 }),
)
type Edit = typeof anEdit extends fc.Arbitrary<infer Item> ? Item : never

const MERGE_RULES = {
  text: false,
  mineIsHigher: true,
  evaluation: NEWEST_RULES,
  valueByteLimit: Infinity,
}

const plain = (value: readonly Scalar[]): ListValue => ({ type: 'list', value })
const chunked = (value: readonly Scalar[]): ListValue => encodeChunks(value).toList()

function encoded(list: ListValue): Buffer {
  const writer = new ByteWriter()
  writeValue(writer, list)
  return writer.finish()
}

function edited(list: ListValue, edit: Edit): ListValue {
  if (edit.op === 'slice') {
    const end = Math.max(listLength(list) - edit.back, 0)
    return sliceList(list, Math.min(edit.front, end), end)
  }
  const result = editValue(list, edit, Infinity)
  assert(result.kind === 'edited', result.kind)
  return result.value as ListValue
}

function expected(list: readonly Scalar[], edit: Edit): Scalar[] {
  if (edit.op === 'slice')
    return list.slice(0, Math.max(list.length - edit.back, 0)).slice(edit.front)
  if (edit.op === 'append') return [...list, ...edit.elements]
  if (edit.op === 'prepend') return [...edit.elements, ...list]
  return list.filter((one) => !edit.elements.some((gone) => valuesEqual(one, gone)))
}

describe('a list that is held as chunks', () => {
  it('is what a list becomes that grows by single elements', () => {
    let list = plain([])
    for (let i = 0n; i < 20n; i++) {
      const result = editValue(list, { op: 'append', elements: [{ type: 'int', value: i }] }, 1000)
      assert(result.kind === 'edited' && result.value.type === 'list')
      list = result.value
    }
    assert.equal(heldChunks(list)?.count, 20)
  })

  it('behaves like an array of its elements, and is not changed by an edit', async () => {
    await fc.assert(
      fc.property(aHistory, ([initial, edits]) => {
        const first = chunked(initial)
        let [list, model] = [first, initial]
        for (const edit of edits) {
          ;[list, model] = [edited(list, edit), expected(model, edit)]
          const bytes = encoded(plain(model))
          assert(encoded(list).equals(bytes), 'the encodings differ')
          assert.deepEqual([listLength(list), valueBytes(list)], [model.length, bytes.length])
          for (const { text, count } of chunksOf(list).items) {
            assert(count === 1 || text.length <= CHUNK_BYTES, `a chunk has ${text.length} bytes`)
          }
        }
        assert.deepEqual(readValue(new ByteReader(encoded(list))), plain(model))
        assert.deepEqual(first, plain(initial))
      }),
    )
  })

  it('is merged, compared, popped, truncated and edited by chunks like an array', async () => {
    await fc.assert(
      fc.property(aHistory, anEdit, anEdit, ([base], their, my) => {
        const [theirs, mine] = [expected(base, their), expected(base, my)]
        const resultsOf = (form: typeof plain) => [
          LIST.merge(form(base), form(theirs), form(mine), MERGE_RULES),
          valuesEqual(form(theirs), plain(mine)),
          popList(form(base), { back: true, count: 18 }),
          LIST.truncate(form(base), 1000),
        ]
        assert.deepEqual(resultsOf(chunked), resultsOf(plain))
        if (my.op === 'slice') return
        const byChunks = editValue(
          plain(base),
          { ...my, elements: encodeChunks(my.elements) },
          Infinity,
        )
        assert.deepEqual(byChunks, { kind: 'edited', value: plain(mine) })
      }),
    )
  })

  it('loses exactly the removed elements, however many removals have searched its chunks', async () => {
    const element = (n: number): Scalar =>
      n % 3 === 0 ? { type: 'int', value: BigInt(n) } : { type: 'string', value: `user-${n}` }
    const all = Array.from({ length: 3000 }, (_, i) => (i * i + i) % 4001)
    // Every run starts from the same chunks, and so from the filters of earlier runs.
    const first = chunked(all.map(element))
    const removal = fc.oneof(
      fc.array(fc.nat(4000), { maxLength: 3 }),
      fc.array(fc.nat(4000), { minLength: 60, maxLength: 70 }),
    )
    await fc.assert(
      fc.property(fc.array(removal, { maxLength: 8 }), (removals) => {
        const edits = removals.map((gone): Edit => ({ op: 'remove', elements: gone.map(element) }))
        const gone = new Set(removals.flat())
        const kept = all.filter((n) => !gone.has(n)).map(element)
        assert(encoded(edits.reduce(edited, first)).equals(encoded(plain(kept))), 'they differ')
      }),
    )
  })

  it('counts the bytes that it does not share with an edit of itself', async () => {
    const list = encodeChunks(
      Array.from({ length: 40 }, () => ({ type: 'string', value: 'x'.repeat(1500) })),
    )
    const position = fc.nat(40)
    const property = fc.property(position, position, position, position, (a, b, c, d) => {
      const edit = new Chunks().addAll(list.slice(a, b)).addAll(list.slice(c, d))
      const own = list.items.filter((chunk) => !edit.items.includes(chunk))
      assert.equal(list.bytesNotIn(edit), own.map(({ text }) => text).join('').length)
      assert.equal(edit.bytes, edit.text(0, Infinity).length)
    })
    await fc.assert(property, { seed: 1, numRuns: 300 })
  })

  it('is rejected if it is truncated or has an unknown element', () => {
    const bytes = encoded(plain(Array<Scalar>(1000).fill({ type: 'int', value: 1n })))
    assert.throws(() => readValue(new ByteReader(bytes.subarray(0, -1))), MalformedBytes)
    bytes[bytes.length - 9] = 4
    assert.throws(() => readValue(new ByteReader(bytes)), /unknown value tag 4/)
  })
})

describe('the delta between two lists', () => {
  it('produces the older one, and does not depend on how the lists are cut into chunks', async () => {
    await fc.assert(
      fc.property(aHistory, ([initial, edits]) => {
        const older = edited(chunked(initial), { op: 'slice', front: 3, back: 0 })
        const newer = edits.reduce(edited, older)
        const [target, base] = [chunksOf(older), chunksOf(newer)]
        const steps = diffChunks(target, base)
        assert.deepEqual(steps, diffChunks(encodeChunks(older.value), encodeChunks(newer.value)))
        let [text, at] = ['', 0]
        for (const { literal, skip, copy } of steps) {
          text += literal + base.text(at + skip, (at += skip + copy))
        }
        assert(text === target.text(0, target.bytes), 'the delta produces another list')
      }),
    )
  })

  it('does not take a shared chunk for equal bytes if it is at another offset', () => {
    const bytes = (size: number): Scalar => ({ type: 'bytes', value: Buffer.alloc(size, 3) })
    const same = Array<Scalar>(500).fill(bytes(3))
    const older = chunked([...same, bytes(2), ...same])
    const newer = edited(older, { op: 'prepend', elements: same.slice(0, 100) })
    assert.deepEqual(
      diffChunks(chunksOf(older), chunksOf(newer)),
      diffChunks(encodeChunks(older.value), encodeChunks(newer.value)),
    )
  })

  it('searches only a bounded distance for the next common run', () => {
    const kilobytes = (name: string, length: number): Scalar[] =>
      Array.from({ length }, (_, i) => ({
        type: 'string',
        value: `${name}${i}`.padEnd(1000, name),
      }))
    const common = kilobytes('c', 600)
    const one = encodeChunks([...common, ...kilobytes('b', 1)])
    const copied = (target: Chunks, base: Chunks): number =>
      diffChunks(target, base).reduce((sum, { copy }) => sum + copy, 0)
    for (const gap of [1, 3, 60, 300]) {
      const other = encodeChunks([...kilobytes('a', gap), ...common])
      for (const bytes of [copied(one, other), copied(other, one)]) {
        assert(gap < 64 ? bytes > 590_000 : bytes < 1_000, `${bytes} copied behind ${gap} KB`)
      }
    }
  })

  it('holds only the element that was taken from either end, even if elements repeat', () => {
    const bits = Array.from({ length: 5000 }, (_, i) => BigInt(((i * i) % 11) % 2))
    const list = chunked(bits.map((value) => ({ type: 'int', value })))
    for (const rest of [sliceList(list, 1, 5000), sliceList(list, 0, 4999)]) {
      const steps = diffChunks(chunksOf(list), chunksOf(rest))
      assert.equal(steps.map(({ literal }) => literal).join('').length, 9)
    }
  })
})
