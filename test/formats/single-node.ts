/** Runs the one node of a fixture of applications.ts, with the programs of any release. */
import assert from 'node:assert/strict'
import type * as Sdk from '../../src/client/index.ts'
import { Child, killAll } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { CertificateSandbox } from '../security/support.ts'
import { APPLICATIONS, issueCertificates, tlsFlags, type Deployment } from './applications.ts'
import { nodeFlags, shiftedClock } from './fixture.ts'

interface Options {
  readonly sdk: typeof Sdk
  readonly kvd: string
  readonly kvctl: string
  readonly address: string
  readonly directory: string
  /** How far the node's clock is ahead. */
  readonly shiftMs: number
}

/** Starts the node, calls `use`, and kills the node. */
export async function withNode<Result>(
  name: string,
  { sdk, kvd, kvctl, address, directory, shiftMs }: Options,
  use: (deployment: Deployment) => Promise<Result>,
): Promise<Result> {
  const sandbox = new CertificateSandbox()
  const issuedMs = Date.now() + Math.min(shiftMs, 0)
  const files = APPLICATIONS[name]!.isSecure
    ? await issueCertificates(sandbox, issuedMs)
    : undefined
  const flags = nodeFlags(1, `fixture-${name}`, [address], directory)
  const own = files
    ? [...flags.filter((it) => it !== '--insecure'), ...tlsFlags(files.node)]
    : flags
  const node = new Child(kvd, [...own, '--replicas', '1'], { environment: shiftedClock(shiftMs) })
  const tls = files?.client
  const run = async (args: string[], input = ''): Promise<string> => {
    const child = new Child(kvctl, [...args, '--endpoints', address, ...(tls ? tlsFlags(tls) : [])])
    child.endInput(input)
    assert.equal((await child.exit()).code, 0, child.stdout + child.stderr)
    return child.stdout
  }
  try {
    await node.waitForOutput('node started')
    await eventually('the node is healthy', async () => /\bhealthy\b/.test(await run(['status'])))
    const kv = await sdk.RingKv.connect([address], { ...(tls && { tls }), timeoutMs: 60_000 })
    return await use({ sdk, kv, address, tls, kvctl: run }).finally(() => kv.close())
  } finally {
    await killAll([node])
    sandbox.remove()
  }
}
