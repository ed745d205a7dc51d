/** The binary encoding of patches, merge rules and edit times in log entries. */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts'
import type { EditTimes } from '../../versions/json/field-order.ts'
import { PATCH_OPS, type PatchStep } from '../../versions/json/patch-steps.ts'
import { RULE_KINDS, type PathRule } from '../../versions/json/rules.ts'
import { readList, readMember, writeList } from '../rows/field-codecs.ts'

export function writePatchStep(writer: ByteWriter, { op, path, from, value }: PatchStep): void {
  writePath(writer.u8(PATCH_OPS.indexOf(op)), path)
  writePath(writer, from)
  writer.latin1(value)
}

export function readPatchStep(reader: ByteReader): PatchStep {
  const op = readMember(reader, PATCH_OPS, 'patch operation')
  return { op, path: readPath(reader), from: readPath(reader), value: reader.latin1() }
}

/** The bytes that count toward the transaction size limit. */
export function patchBytes(steps: readonly PatchStep[]): number {
  return steps.reduce(
    (sum, step) => sum + pathBytes(step.path) + pathBytes(step.from) + step.value.length,
    0,
  )
}

export function writeRule(writer: ByteWriter, { kind, path, name }: PathRule): void {
  writePath(writer.u8(RULE_KINDS.indexOf(kind)), path)
  writer.latin1(name)
}

export function readRule(reader: ByteReader): PathRule {
  const kind = readMember(reader, RULE_KINDS, 'merge rule')
  return { kind, path: readPath(reader), name: reader.latin1() }
}

/** As `patchBytes`. */
export function rulesBytes(rules: readonly PathRule[]): number {
  return rules.reduce((sum, { path, name }) => sum + pathBytes(path) + name.length, 0)
}

export function writeEditTimes(writer: ByteWriter, { since, fields }: EditTimes): void {
  writeList(writer.varint(since), fields, (to, { location, theirs, mineIsLater }) =>
    to.latin1(location).u32be(theirs).bool(mineIsLater),
  )
}

export function readEditTimes(reader: ByteReader): EditTimes {
  const since = reader.varint()
  const fields = readList(reader, (from) => {
    return { location: from.latin1(), theirs: from.u32be(), mineIsLater: from.bool() }
  })
  return { since, fields }
}

function writePath(writer: ByteWriter, path: readonly string[]): void {
  writeList(writer, path, (to, name) => to.latin1(name))
}

function readPath(reader: ByteReader): string[] {
  return readList(reader, (from) => from.latin1())
}

function pathBytes(path: readonly string[]): number {
  return path.reduce((sum, name) => sum + name.length + 1, 0)
}
