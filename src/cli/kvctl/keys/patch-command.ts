/** `kvctl patch`: atomically changes parts of a JSON document. */
import type { KvctlCommand } from '../common/command.ts'
import { usageError } from '../../../base/exit.ts'
import type { Operation, PatchOperation } from '../../../client/index.ts'
import { rootOf } from '../../../client/wire/documents.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import { readText } from '../../../syntax/strict-text.ts'
import { parseDocument, plainValue } from '../../../syntax/values.ts'
import { PATCH_ENVELOPE, PATCH_OPS } from '../../../versions/json/patch-steps.ts'
import { printWrite } from './write-result.ts'

interface PatchFlags {
  readonly fromFile?: string
  readonly omitValue?: boolean
  readonly ifExists?: boolean
}

type Patch<Op> = Pick<Extract<Operation, { op: Op; patch: unknown }>, 'op' | 'patch'>

const HELP = `
An object is a JSON Merge Patch (RFC 7396): it sets its members, and removes those that are null.
An array is a JSON Patch (RFC 6902), whose operations may also be increment, include and exclude.
Without --if-exists, a missing key counts as {}. Exit code 4 if a test fails or a path does not
exist.

Examples:
  kvctl patch user:1 '{"city":"Oslo","fax":null}' --if-exists
  kvctl patch cart '[{"op":"increment","path":"/items/0/qty","value":1}]' --if-exists
  kvctl patch post '[{"op":"include","path":"/tags","value":"news"}]' --if-exists --omit-value`

export function addPatchCommand(program: KvctlCommand): void {
  program
    .command('patch <key> [patch]')
    .description('atomically change fields of a JSON document and print the result')
    .option('--from-file <path>', 'read the patch from a file (- for standard input)')
    .option('--omit-value', 'do not fetch and print the new document')
    .option('--if-exists', 'fail with exit code 3 if the key has no value')
    .epilog(HELP)
    .run(async (session, name: string, text: string | undefined, flags: PatchFlags) => {
      const key = keyOfArgument(name)
      const { op, patch } = parsePatchText(patchText(text, flags))
      const kv = await session.kv()
      const options = { omitValue: flags.omitValue === true, ifExists: flags.ifExists === true }
      const result = await (op === 'patch'
        ? kv.patch(key, patch, options)
        : kv.mergePatch(key, patch, options))
      const { output } = session
      if (output.format !== 'table' || result.value === undefined) printWrite(output, key, result)
      else output.plain(plainValue(result.value))
    })
}

/** An array is a JSON Patch, and an object a merge patch. Throws a usage error for other text. */
export function parsePatchText(text: string): Patch<'patch'> | Patch<'mergePatch'> {
  const root = rootOf(parseDocument(text, PATCH_ENVELOPE))
  if (Array.isArray(root)) return { op: 'patch', patch: root as unknown as PatchOperation[] }
  if (typeof root !== 'object' || root === null) {
    throw usageError('a patch is an object of changes or an array of operations')
  }
  // As a merge patch, a lone operation would add the members "op" and "path" to the document.
  if (PATCH_OPS.some((op) => op === root['op']) && typeof root['path'] === 'string') {
    throw usageError('this is one operation of a JSON Patch: put it in [ ]')
  }
  return { op: 'mergePatch', patch: root }
}

function patchText(text: string | undefined, { fromFile }: PatchFlags): string {
  if ((text === undefined) === (fromFile === undefined)) {
    throw usageError('specify either a patch or --from-file')
  }
  return text ?? readText(fromFile!)
}
