import assert from 'node:assert/strict'
import { checkNumericConditions } from '../../src/cli/kvctl/keys/numeric-conditions.ts'
import * as fc from 'fast-check'
import { keyBytes } from '../../src/base/ids.ts'
import { CliError } from '../../src/base/exit.ts'
import { nameOfKey } from '../../src/syntax/key-names.ts'
import { quotedWord } from '../../src/base/hints.ts'
import { splitWords } from '../../src/cli/kvctl/keys/shell-words.ts'
import { parseCondition, parseOperation, parseScript } from '../../src/cli/kvctl/keys/txn-parser.ts'
import { toKey } from '../../src/client/wire/keys.ts'

const usage = (pattern: RegExp) => (error: unknown) =>
  error instanceof CliError && error.exitCode === 2 && pattern.test(error.message)

describe('kvctl: words', () => {
  it('are split as a shell would', () => {
    const words = (line: string) => splitWords(line).map(({ text }) => text)
    assert.deepEqual(words('put a  b'), ['put', 'a', 'b'])
    assert.deepEqual(words(` put 'two words' "and \\"more\\"" x\\ y `), [
      'put',
      'two words',
      'and "more"',
      'x y',
    ])
    assert.deepEqual(words(`a'b'"c"d`), ['abcd'])
    assert.deepEqual(words(`put k ''`), ['put', 'k', ''])
    assert.deepEqual(words(`'$HOME' "\`x\`" a;b`), ['$HOME', '`x`', 'a;b'])
    assert.deepEqual(words(''), [])
  })

  it('survive quoting, whatever is in them', async () => {
    await fc.assert(
      fc.property(fc.array(fc.string({ unit: 'binary' })), (texts) => {
        const quoted = texts.map((text) => `'${text.replaceAll("'", `'"'"'`)}'`)
        assert.deepEqual(
          splitWords(quoted.join(' ')).map(({ text }) => text),
          texts,
        )
      }),
    )
  })

  it('are separated by ASCII whitespace and keep all other spaces', () => {
    assert.deepEqual(
      splitWords('a\u00a0b\tc\u2028 \ufeffd\r').map(({ text }) => text),
      ['a\u00a0b', 'c\u2028', '\ufeffd'],
    )
  })

  it('are rejected with an unclosed quote or a trailing backslash', () => {
    assert.throws(() => splitWords(`put 'a`), usage(/quote ' is not closed/))
    assert.throws(() => splitWords('put "a\\"'), usage(/not closed/))
    assert.throws(() => splitWords('put a\\'), usage(/backslash/))
  })
})

describe('kvctl txn: operations', () => {
  it('are read with their values and flags', () => {
    assert.deepEqual(parseOperation('put a 1'), { op: 'put', key: 'a', value: '1' })
    assert.deepEqual(parseOperation('put a 1 --int'), { op: 'put', key: 'a', value: 1n })
    assert.deepEqual(parseOperation('put --json a \'["x",1]\''), {
      op: 'put',
      key: 'a',
      value: ['x', 1n],
    })
    assert.deepEqual(parseOperation('put lock me --if-absent --ttl 10s'), {
      op: 'put',
      key: 'lock',
      value: 'me',
      ifAbsent: true,
      ttlMs: 10_000,
    })
    assert.deepEqual(parseOperation('incr b 5'), { op: 'increment', key: 'b', by: 5n })
    assert.deepEqual(parseOperation('incr b -5'), { op: 'increment', key: 'b', by: -5n })
    assert.deepEqual(parseOperation('incr b'), { op: 'increment', key: 'b', by: 1n })
    assert.deepEqual(parseOperation('get c'), { op: 'get', key: 'c' })
    assert.deepEqual(parseOperation('del c'), { op: 'delete', key: 'c' })
    assert.deepEqual(parseOperation('append l x "y z"'), {
      op: 'append',
      key: 'l',
      elements: ['x', 'y z'],
    })
    assert.deepEqual(parseOperation('remove l 1 2 --int'), {
      op: 'remove',
      key: 'l',
      elements: [1n, 2n],
    })
  })

  it('are pops, lengths and ranges of lists', () => {
    assert.deepEqual(parseOperation('pop l'), { op: 'pop', key: 'l', count: 1, from: 'front' })
    assert.deepEqual(parseOperation('pop l 3 --back'), {
      op: 'pop',
      key: 'l',
      count: 3,
      from: 'back',
    })
    assert.deepEqual(parseOperation('length l'), { op: 'length', key: 'l' })
    assert.deepEqual(parseOperation('range l 1 -1'), { op: 'range', key: 'l', start: 1, end: -1 })
    for (const line of ['pop l 0', 'pop l 1 2', 'range l x', 'length l 1', 'put l 1 --back'])
      assert.throws(() => parseOperation(line), { exitCode: 2 }, line)
  })

  it('name every key as kvctl prints it, quoted or not', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 1 }), (bytes) => {
        const { key } = parseOperation(`get ${quotedWord(nameOfKey(bytes))}`)
        assert.deepEqual(keyBytes(toKey(key)), Buffer.from(bytes))
      }),
    )
    assert.deepEqual(parseOperation('get a\\xff').key, Buffer.from([0x61, 0xff]))
    assert.deepEqual(parseCondition('"\\xff" exists').key, Buffer.from([0xff]))
  })

  it('treat quoted words and words after -- as values, never as flags', () => {
    assert.deepEqual(parseOperation(`put a '--int'`), { op: 'put', key: 'a', value: '--int' })
    assert.deepEqual(parseOperation('put a -- --int'), { op: 'put', key: 'a', value: '--int' })
    assert.deepEqual(parseOperation('put a -x'), { op: 'put', key: 'a', value: '-x' })
  })

  it('are rejected with the reason and the line', () => {
    assert.throws(() => parseOperation(''), usage(/empty/))
    assert.throws(() => parseOperation('put a'), usage(/one value.*put a/))
    assert.throws(() => parseOperation('put a b c'), usage(/quote values with spaces/))
    assert.throws(() => parseOperation('put a x --int'), usage(/"x" is not an integer/))
    assert.throws(() => parseOperation('put a 1 --int --json'), usage(/only one of/))
    assert.throws(() => parseOperation('frob a'), usage(/unknown operation "frob"/))
    assert.throws(() => parseOperation('get'), usage(/needs a key/))
    assert.throws(() => parseOperation('get a b'), usage(/one key/))
    assert.throws(() => parseOperation('get a --int'), usage(/does not accept --int/))
    assert.throws(() => parseOperation('put a b --frob'), usage(/unknown flag --frob/))
    assert.throws(() => parseOperation('put a b --ttl'), usage(/--ttl needs/))
    assert.throws(() => parseOperation('put a b --ttl soon'), usage(/duration/))
    assert.throws(() => parseOperation('append l'), usage(/element/))
    assert.throws(() => parseOperation('incr a 99999999999999999999'), usage(/64-bit/))
  })
})

describe('kvctl txn: conditions', () => {
  it('are read in all their forms', () => {
    assert.deepEqual(parseCondition('a exists'), { key: 'a', exists: true })
    assert.deepEqual(parseCondition('a absent'), { key: 'a', exists: false })
    assert.deepEqual(parseCondition('a = exists'), { key: 'a', is: '=', value: 'exists' })
    assert.deepEqual(parseCondition('a > 9 --int'), { key: 'a', is: '>', value: 9n })
    assert.deepEqual(parseCondition('a >= 9 --int'), { key: 'a', is: '>=', value: 9n })
    assert.deepEqual(parseCondition('a version <= 17'), { key: 'a', is: '<=', timestamp: 17 })
    assert.deepEqual(parseCondition('"a b" != ""'), { key: 'a b', is: '!=', value: '' })
    assert.deepEqual(parseCondition('a version = 17'), { key: 'a', is: '=', timestamp: 17 })
    assert.deepEqual(parseCondition('a version = 0'), { key: 'a', is: '=', timestamp: 0 })
    assert.deepEqual(parseCondition('a version = 1970-01-01T00:00:00.000017Z'), {
      key: 'a',
      is: '=',
      timestamp: 17,
    })
    assert.deepEqual(parseCondition('a version < 17'), { key: 'a', is: '<', timestamp: 17 })
  })

  it('are rejected with the accepted forms', () => {
    for (const line of ['a', 'a ~ b', 'a =', 'a = b c', 'a exists b']) {
      assert.throws(() => parseCondition(line), usage(/KEY exists/), line)
    }
    assert.throws(() => parseCondition('a version = x'), usage(/version timestamp/))
    assert.throws(() => parseCondition("a version = ''"), usage(/is not a time/))
  })
})

describe('kvctl txn: scripts', () => {
  it('have conditions, operations, else branches, comments and blank lines', () => {
    const script = parseScript(`
      # move money
      if acct:1 > 9 --int
      incr acct:1 -10
      incr acct:2 10

      else get acct:1
    `)
    assert.deepEqual(script.compare, [{ key: 'acct:1', is: '>', value: 9n }])
    assert.equal(script.then.length, 2)
    assert.deepEqual(script.else, [{ op: 'get', key: 'acct:1' }])
  })

  it('report the line number of an error', () => {
    assert.throws(() => parseScript('get a\nput b'), usage(/^line 2: put needs/))
  })
})

describe('a condition on a number without a type flag', () => {
  it('excludes the integer too with !=, since the key may get one after the check', async () => {
    const conditions = ['a != -7', 'b = 1', 'c != 1 --text', 'd != 0.5'].map(parseCondition)
    const added = await checkNumericConditions({ getMany: () => Promise.resolve([]) }, conditions)
    assert.deepEqual(added, [parseCondition('a != -7 --int')])
  })
})
