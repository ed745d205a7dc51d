/**
 * Flattens the SDK's declarations into one line per export, member, signature and union
 * alternative, so that a compatible addition never changes an existing line.
 */
import ts from 'typescript'
import { ERROR_TABLE } from '../../src/base/errors.ts'
import { isOwn, isPublic, resolved } from './source-program.ts'

const FORMAT: ts.TypeFormatFlags =
  ts.TypeFormatFlags.NoTruncation | ts.TypeFormatFlags.UseAliasDefinedOutsideCurrentScope
const EXPANDED: ts.TypeFormatFlags = FORMAT | ts.TypeFormatFlags.InTypeAlias
const ENTRY_POINTS = ['client/index.ts', 'local-cluster/testing.ts']
const LITERALS = /"[\w-]+"(?: \| "[\w-]+")+/g

export function sdkDeclarations(program: ts.Program): string[] {
  return ENTRY_POINTS.flatMap((path) => declarationsOf(program, path))
}

function declarationsOf(program: ts.Program, path: string): string[] {
  const checker = program.getTypeChecker()
  const index = program.getSourceFiles().find(({ fileName }) => fileName.endsWith(path))!
  const flattener = new Flattener(checker)
  for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(index)!)) {
    const symbol = resolved(checker, exported)
    const isTypeOnly =
      ts.isTypeOnlyExportDeclaration(exported.declarations![0]!) ||
      (symbol.flags & ts.SymbolFlags.Value) === 0
    if (!isTypeOnly) flattener.member('export ', symbol)
    if (!isTypeOnly) flattener.members(`${exported.name}.`, checker.getTypeOfSymbol(symbol))
    if ((symbol.flags & ts.SymbolFlags.Type) === 0) continue
    flattener.lines.push(`export type ${exported.name}`)
    flattener.declare(symbol)
  }
  return flattener.lines.map((line) => line.replace(LITERALS, unionText))
}

/**
 * Sorts a union of literals. Restores the name `ErrorCode`, which the compiler expands and which
 * may grow.
 */
function unionText(union: string): string {
  const parts = union.split(' | ').sort()
  return parts.length === Object.keys(ERROR_TABLE).length ? 'ErrorCode' : parts.join(' | ')
}

class Flattener {
  readonly lines: string[] = []
  private readonly checker: ts.TypeChecker
  private readonly seen = new Set<ts.Symbol | ts.Type>()

  constructor(checker: ts.TypeChecker) {
    this.checker = checker
  }

  /** Records a named type and the named types that it mentions. */
  declare(symbol: ts.Symbol): void {
    if (this.seen.has(symbol)) return
    this.seen.add(symbol)
    const type = this.checker.getDeclaredTypeOfSymbol(symbol)
    for (const part of type.isUnion() ? type.types : [type]) {
      const isNamedElsewhere = part !== type && nameOf(part) !== undefined
      if (isNamedElsewhere || !this.hasOwnMembers(part)) {
        this.lines.push(`${symbol.name} = ${this.text(part, isNamedElsewhere)}`)
      } else this.members(`${symbol.name}${part === type ? '' : this.tagOf(part)}.`, part)
    }
  }

  members(prefix: string, type: ts.Type): void {
    for (const property of type.getProperties()) {
      if (isPublic(property)) this.member(prefix, property)
    }
  }

  member(prefix: string, symbol: ts.Symbol): void {
    const { checker } = this
    const type = checker.getTypeOfSymbol(symbol)
    const optional = (symbol.flags & ts.SymbolFlags.Optional) === 0 ? '' : '?'
    const name = prefix + checker.symbolToString(symbol) + optional
    const signatures = [...type.getCallSignatures(), ...type.getConstructSignatures()]
    const wrap = this.typesWrappers(signatures) ? '' : ' (gives a wrapper no parameter types)'
    for (const signature of signatures) {
      // `Parameters`, `ReturnType` and `bind` see only the last overload.
      const role = signature === signatures.at(-1) ? '' : ' (an earlier overload)'
      this.lines.push(name + checker.signatureToString(signature, undefined, FORMAT) + role + wrap)
      for (const parameter of signature.parameters) this.follow(checker.getTypeOfSymbol(parameter))
      this.follow(signature.getReturnType())
    }
    if (signatures.length > 0) return
    if (prefix === 'export ') this.lines.push(name)
    else this.lines.push(`${name}: ${this.text(type, true)}`)
  }

  /** In `{ get: (key) => … }`, `key` has a type only if all overloads agree in type parameters. */
  private typesWrappers(signatures: readonly ts.Signature[]): boolean {
    const textOf = (type: ts.Type | undefined): string =>
      type === undefined ? '' : this.checker.typeToString(type)
    const shapes = signatures.map(({ typeParameters = [] }) =>
      typeParameters.map((each) => [each.getConstraint(), each.getDefault()].map(textOf)).join(';'),
    )
    return new Set(shapes).size <= 1
  }

  /** The compiler's order of union members depends on the order of checking, so sort them. */
  private text(type: ts.Type, keepsName: boolean): string {
    this.follow(type)
    const text = this.checker.typeToString(type, undefined, keepsName ? FORMAT : EXPANDED)
    return /[{(<]/.test(text) ? text : text.split(' | ').sort().join(' | ')
  }

  private follow(type: ts.Type): void {
    if (this.seen.has(type)) return
    this.seen.add(type)
    const name = nameOf(type)
    if (isOwn(name)) this.declare(name)
    const parts = type.isUnionOrIntersection() ? type.types : []
    const isReference = ((type as ts.ObjectType).objectFlags & ts.ObjectFlags.Reference) !== 0
    const args = isReference ? this.checker.getTypeArguments(type as ts.TypeReference) : []
    for (const part of [...parts, ...args]) this.follow(part)
  }

  private hasOwnMembers(type: ts.Type): boolean {
    const isObject = (each: ts.Type): boolean => (each.flags & ts.TypeFlags.Object) !== 0
    const parts = type.isIntersection() ? type.types : [type]
    return parts.every(isObject) && type.getProperties().some(isOwn)
  }

  /** Identifies a union alternative by its required members. */
  private tagOf(type: ts.Type): string {
    const required = type.getProperties().filter(({ flags }) => !(flags & ts.SymbolFlags.Optional))
    const literal = required
      .map((each) => this.checker.getTypeOfSymbol(each))
      .find((each) => each.isStringLiteral())
    return `[${
      literal?.value ??
      required
        .map(({ name }) => name)
        .sort()
        .join(',')
    }]`
  }
}

function nameOf(type: ts.Type): ts.Symbol | undefined {
  const symbol = type.getSymbol()
  const isNamed = ((symbol?.flags ?? 0) & (ts.SymbolFlags.Interface | ts.SymbolFlags.Class)) !== 0
  return type.aliasSymbol ?? (isNamed ? symbol : undefined)
}
