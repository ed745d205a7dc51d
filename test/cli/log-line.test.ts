/** How `ringkv-deploy logs` formats a node's log. */
import assert from 'node:assert/strict'
import { pino } from 'pino'
import { logLineText, readLogLine } from '../../src/cli/deploy/log-line.ts'

const NODE = '10.0.0.1:7400'

describe('a log line', () => {
  function logged(write: (log: ReturnType<typeof pino>) => void): string {
    let text = ''
    write(pino({ base: null }, { write: (line: string) => (text = line.trimEnd()) }))
    return text
  }

  it('shows the time, node, level, message and fields', () => {
    const text = logged((log) => log.warn({ ms: 300, file: 'a b', of: [1] }, 'slow'))
    assert.match(
      logLineText(readLogLine(NODE, text)),
      /^\d{4}-\d\d-\d\dT[\d:.]+Z 10\.0\.0\.1:7400 warn {2}slow ms=300 file="a b" of=\[1\]$/,
    )
  })

  it('shows an error with its stack, in one line', () => {
    const text = logged((log) => log.fatal({ err: new Error('no\nway') }, 'ended'))
    const { level, fields } = readLogLine(NODE, text)
    assert.equal(level, 'fatal')
    assert.match((fields!['err'] as Error).message, /^no\nway$/)
    assert.match(logLineText(readLogLine(NODE, text)), /^[^\n]* ended err=\{[^\n]*$/)
  })

  for (const text of ['kvd: cannot listen', '{"level": 30', '{"level":"x","time":1}', '{}']) {
    it(`passes through unstructured output: ${text}`, () => {
      assert.deepEqual(readLogLine(NODE, text), { node: NODE, message: text })
      assert.equal(logLineText(readLogLine(NODE, text)), `${NODE} ${text}`)
    })
  }
})
