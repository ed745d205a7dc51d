/** Runs scripts behind a shell that does what the startup files of a login shell may do. */
import assert from 'node:assert/strict'
import { Delimited } from '../../src/deploy/remote/delimited.ts'
import { runProcess } from '../../src/deploy/remote/process.ts'
import { hostScript } from '../../src/deploy/remote/script.ts'

async function run(startup: string, command: string) {
  const delimited = new Delimited()
  const script = delimited.wrap(hostScript({ name: { command }, variables: {} }))
  const result = await runProcess(['sh', '-c', `${startup}; sh -s`], script)
  return { ...delimited.unwrap(result), isComplete: delimited.isComplete(result) }
}

describe('the output of a remote script', () => {
  const startups = [':', 'echo held', 'printf 12', 'echo no >&2', 'trap "echo a; echo b >&2" EXIT']
  for (const startup of startups) {
    it(`is exact, with its exit code, if the login shell runs "${startup}"`, async () => {
      assert.deepEqual(await run(startup, 'printf "one\\ntwo"; echo why >&2; exit 3'), {
        code: 3,
        stdout: 'one\ntwo',
        stderr: 'why\n',
        isComplete: true,
      })
    })
  }

  for (const startup of ['exit 0', 'cat >/dev/null', 'read -r line']) {
    it(`is incomplete if the login shell runs "${startup}"`, async () => {
      assert.equal((await run(startup, 'true')).isComplete, false)
    })
  }

  it('is the error of the login if the script has not started', async () => {
    assert.equal((await run('echo denied >&2; exit 1', 'true')).stderr, 'denied\n')
  })
})
