/** The parts of a build that generate load: its SDK, and the workloads of its kvbench. */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { isMiss, submit } from '../../../src/cli/kvbench/runner.ts'
import { sdkOperation } from '../../../src/cli/kvbench/sdk-workloads.ts'
import { TaskSource } from '../../../src/cli/kvbench/workloads.ts'
import { connect } from '../../../src/client/api/connection/connect.ts'
import { resolveDoubt } from '../../../src/client/api/transactions/transaction-retries.ts'
import { isOutcomeUnknown } from '../../../src/client/wire/errors.ts'

export const OWN_SDK = {
  connect,
  resolveDoubt,
  isOutcomeUnknown,
  TaskSource,
  sdkOperation,
  submit,
  isMiss,
}
export type Sdk = typeof OWN_SDK

/** `client/index` is a bundle with its own copy of each class, so it cannot be among them. */
const MODULES = [
  'cli/kvbench/runner',
  'cli/kvbench/sdk-workloads',
  'cli/kvbench/workloads',
  'client/api/connection/connect',
  'client/api/transactions/transaction-retries',
  'client/wire/errors',
]

/** Loads them from a built checkout. Returns undefined if it lacks one, as an old release may. */
export async function sdkOf(checkout: string): Promise<Sdk | undefined> {
  const found: Record<string, unknown> = {}
  for (const name of MODULES) {
    const { href } = pathToFileURL(resolve(checkout, 'dist', `${name}.js`))
    Object.assign(found, await import(href).catch(() => undefined))
  }
  return Object.keys(OWN_SDK).every((name) => name in found) ? (found as Sdk) : undefined
}
