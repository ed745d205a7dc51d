import assert from 'node:assert/strict'
import { confirmBareSeconds } from '../../src/cli/kvctl/common/bare-seconds.ts'

describe('a duration that can destroy data', () => {
  async function shown(text: string, answer: string | undefined): Promise<string> {
    const lines: string[] = []
    const ask = (question: string) => {
      if (answer !== undefined) lines.push(question)
      return Promise.resolve(answer)
    }
    const option = { flag: '--before', text, question: 'Delete?' }
    await confirmBareSeconds({ ask }, option, (line) => lines.push(line))
    return lines.join('')
  }

  it('is accepted silently with a unit', async () => {
    assert.equal(await shown('-14s', 'no'), '')
  })

  it('is accepted with a warning if there is no unit and no terminal', async () => {
    assert.match(await shown('-14', undefined), /means 14 seconds ago; .* -14d for days\n$/)
  })

  it('needs confirmation on a terminal if it has no unit', async () => {
    assert.match(await shown('90', 'y'), /means 90 seconds;.*\nDelete\?/)
    await assert.rejects(shown('90', ''), /nothing was changed/)
  })
})
