/** Flags shared by the write commands: the value type and conflict handling. */
import { Option } from 'commander'
import type { KvctlCommand } from '../common/command.ts'
import { quoted } from '../../../base/printable.ts'
import type { MergeRule, MergeRules, OverwriteOptions } from '../../../client/index.ts'
import { RULE_KINDS } from '../../../versions/json/rules.ts'
import { POLICIES, type Policy } from '../../../versions/version.ts'
import { bytesOfBase64 } from '../../../syntax/exact-json.ts'
import { usageError } from '../../../base/exit.ts'

export interface OverwriteFlags {
  readonly context?: string
  readonly onConflict?: Policy
}

/** Adds `--int`, `--bytes` and `--json`. */
export function addValueFlags(command: KvctlCommand): KvctlCommand {
  return command
    .option('--int', 'the value is a 64-bit integer')
    .option('--bytes', 'the value is bytes, given as base64')
    .option(
      '--json',
      'the value is JSON: a string, an integer, {"bytes":"<base64>"}, a list of those, or else a document',
    )
}

export function addOverwriteFlags(command: KvctlCommand): KvctlCommand {
  return command
    .option(
      '--context <text>',
      'context of the version this write is based on (from get --context), to detect conflicts',
    )
    .addOption(
      new Option(
        '--on-conflict <policy>',
        "conflict resolution policy (default: the keyspace's policy)",
      ).choices(POLICIES),
    )
}

export function overwriteOptions(flags: OverwriteFlags): OverwriteOptions {
  return {
    ...(flags.context === undefined ? {} : { context: contextOf(flags.context) }),
    ...(flags.onConflict === undefined ? {} : { onConflict: flags.onConflict }),
  }
}

/**
 * Rejects an empty context, such as an unset shell variable, which would overwrite unconditionally.
 */
function contextOf(text: string): Uint8Array {
  if (text === '') throw usageError('--context is empty; omit it to overwrite')
  return bytesOfBase64(text)
}

/** Collects the values of a flag that may be given several times. */
export function repeated(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, value]
}

/** Between a complete rule and the path of the next. Elsewhere, a comma is part of a name. */
const RULE_SEPARATOR = new RegExp(
  `(?<==(?:${RULE_KINDS.join('|')}|key:[^,;=]+))[,;\\s]+(?=(?:/.*)?=)`,
)

export function parseMergeRules(texts: readonly string[]): MergeRules {
  const rules = new Map<string, MergeRule>()
  for (const text of texts.flatMap((each) => each.split(RULE_SEPARATOR))) {
    const [, path, rule] = /^(.*?)=(key:.*|\w+)$/s.exec(text) ?? []
    if (path === undefined)
      throw usageError(`--merge takes PATH=RULE, such as /qty=counter, not ${quoted(text)}`)
    if (rules.has(path)) throw usageError(`--merge has two rules for ${quoted(path)}`)
    rules.set(path, rule as MergeRule)
  }
  return Object.fromEntries(rules)
}
