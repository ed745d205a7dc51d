import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readDefinition } from '../../src/cli/kvctl/collections/definition-file.ts'

describe('the file of a collection definition', () => {
  let directory: string
  before(() => void (directory = mkdtempSync(join(tmpdir(), 'ringkv-definition-'))))
  after(() => rmSync(directory, { recursive: true }))

  function prefixOf(text: string): string {
    const path = join(directory, 'c.yaml')
    writeFileSync(path, text)
    return String(readDefinition(path).prefix)
  }

  it('refuses a prefix that YAML would read as empty', () => {
    for (const prefix of ['!users/', '!!users', '!', '&users', '|', '>'])
      assert.throws(
        () => prefixOf(`name: c\nprefix: ${prefix}\n`),
        /:2:\d+: .*quotation marks/,
        prefix,
      )
  })

  it('refuses curly quotation marks and comments in plain text', () => {
    for (const prefix of ['“user:”', '‘u/’', '„u“', '«u»', '‘ohana/', 'u/ // users']) {
      assert.throws(() => prefixOf(`prefix: ${prefix}`), /:1:9: (curly|a comment begins)/, prefix)
    }
    assert.throws(() => prefixOf('{“prefix”: “u”}'), /:1:2: curly/)
  })

  it('accepts a value that is explicitly empty or literal', () => {
    for (const [text, prefix] of Object.entries({
      'prefix: !!str': '',
      'prefix: //': '//',
      'prefix: |-\n  “u”': '“u”',
      'prefix: u\nindexes:\n  a:\n    - path: /a\n      type: !!null': 'u',
    }))
      assert.equal(prefixOf(text), prefix, text)
  })

  it('explains a comment of JavaScript, and a second document', () => {
    for (const text of [
      '// users\n{"prefix": "u"}',
      '//users\n{"prefix": "u"}',
      '{\n  "name": "c", // the name\n  "prefix": "u"\n}',
      '{\n  /* users */\n  "prefix": "u"\n}',
      'prefix: "u" //users',
      '// note: users\nprefix: u',
    ]) {
      assert.throws(() => prefixOf(text), /:\d+:\d+: a comment begins with #/, text)
    }
    assert.throws(() => prefixOf('name: a\n---\nname: b\n'), /:2:1: a second document/)
  })

  it('keeps a prefix that only resembles these', () => {
    for (const prefix of ['!users/', '“u”', 'a // b', ''])
      assert.equal(prefixOf(`---\nprefix: '${prefix}' # a // b\n`), prefix)
    for (const prefix of ['//cdn/', 'https://a/', 'l’eau/'])
      assert.equal(prefixOf(`prefix: ${prefix}\nmerge: { /*: max, /*/a: max }`), prefix)
  })
})
