/**
 * Finds the keys of JSON output by static analysis, because many commands print nothing without
 * real hosts or a damaged cluster. Each entry is the key set of one object that reaches the output.
 * Entries name no file or function, so code can move freely.
 */
import ts from 'typescript'
import { isOwn, resolved } from './source-program.ts'

/** Calls that print their first argument, and the files in which to look for them. */
const PRINTERS: readonly (readonly [call: RegExp, file: RegExp])[] = [
  [/\.(data|dataLine)$/, /src\/cli\//],
  [/^JSON\.stringify$/, /src\/(cli\/kvbench|config\/print)/],
]

/** The files in which a printed value is traced to its source. Elsewhere its type is used. */
const FOLLOWED = /src\/(cli|doctor|load|revert|syntax)\//

/** Whether the entry `current` has every key of the entry `recorded`. */
export function covers(current: string, recorded: string): boolean {
  const words = new Set(current.split(' '))
  return recorded.split(' ').every((word) => words.has(word))
}

export function jsonShapes(program: ts.Program): string[] {
  const entries: string[] = []
  for (const file of program.getSourceFiles()) {
    const name = /src\/cli\/(kvctl|deploy|kvbench)/.exec(file.fileName)?.[1] ?? 'kvd'
    const shapes = new Shapes(program.getTypeChecker(), (keys) => {
      if (keys.length > 0) entries.push(`${name}: ${[...new Set(keys)].sort().join(' ')}`)
    })
    const printers = PRINTERS.filter(([, path]) => path.test(file.fileName))
    const visit = (node: ts.Node): void => {
      if (ts.isCallExpression(node) && node.arguments[0] !== undefined) {
        const callee = node.expression.getText()
        if (printers.some(([call]) => call.test(callee))) shapes.print(node.arguments[0])
      } else if (ts.isPropertyAssignment(node) && isKindData(node)) shapes.print(node.initializer)
      ts.forEachChild(node, visit)
    }
    if (printers.length > 0) visit(file)
  }
  return entries
}

/** Whether this is the `data` function of a kvctl output `Kind`. */
function isKindData({ name, parent }: ts.PropertyAssignment): boolean {
  const isSibling = (property: ts.ObjectLiteralElementLike) => property.name?.getText() === 'name'
  return name.getText() === 'data' && parent.properties.some(isSibling)
}

class Shapes {
  private readonly checker: ts.TypeChecker
  private readonly record: (keys: readonly string[]) => void
  /** The nodes and types being visited, to stop infinite recursion. */
  private readonly open = new Set<ts.Node | ts.Type>()

  constructor(checker: ts.TypeChecker, record: (keys: readonly string[]) => void) {
    this.checker = checker
    this.record = record
  }

  print(node: ts.Node): void {
    for (const keys of this.of(node)) this.record(keys)
  }

  /**
   * The possible key sets of a value. For a list, those of its items; for a function, of its
   * results.
   */
  private of(node: ts.Node): string[][] {
    return this.once(node, () => {
      if (ts.isObjectLiteralExpression(node))
        return [node.properties.flatMap((each) => this.keysOf(each))]
      const sources = this.sourcesOf(node)
      return (
        sources?.flatMap((each) => this.of(each)) ??
        this.ofType(this.checker.getTypeAtLocation(node))
      )
    })
  }

  private keysOf(property: ts.ObjectLiteralElementLike): string[] {
    if (ts.isSpreadAssignment(property)) return this.of(property.expression).flat()
    this.print(ts.isPropertyAssignment(property) ? property.initializer : property.name)
    return ts.isComputedPropertyName(property.name) ? [] : [property.name.text]
  }

  /** The expressions that produce the value, or undefined if only its type is known. */
  private sourcesOf(node: ts.Node): readonly ts.Node[] | undefined {
    if (ts.isParenthesizedExpression(node) || ts.isAsExpression(node) || ts.isSpreadElement(node)) {
      return [node.expression]
    }
    if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse]
    if (ts.isArrayLiteralExpression(node)) return node.elements
    if (ts.isArrowFunction(node) || ts.isFunctionDeclaration(node)) {
      return node.body && (ts.isBlock(node.body) ? returnedBy(node.body) : [node.body])
    }
    if (ts.isCallExpression(node)) {
      if (/\.(map|flatMap)$/.test(node.expression.getText())) return node.arguments
      const [callee] = this.sourcesOf(node.expression) ?? []
      return callee && [callee]
    }
    if (!ts.isIdentifier(node) && !ts.isPropertyAccessExpression(node)) return undefined
    const symbol = ts.isShorthandPropertyAssignment(node.parent)
      ? this.checker.getShorthandAssignmentValueSymbol(node.parent)
      : this.checker.getSymbolAtLocation(node)
    const declaration = symbol && resolved(this.checker, symbol).valueDeclaration
    if (declaration === undefined || !FOLLOWED.test(declaration.getSourceFile().fileName))
      return undefined
    if (ts.isFunctionDeclaration(declaration)) return [declaration]
    return ts.isVariableDeclaration(declaration) &&
      declaration.type === undefined &&
      declaration.initializer
      ? [declaration.initializer]
      : undefined
  }

  private ofType(type: ts.Type): string[][] {
    return this.once(type, () => {
      if (type.isUnion()) return type.types.flatMap((part) => this.ofType(part))
      const item = type.getNumberIndexType()
      if (item !== undefined) return this.ofType(item)
      const properties = type.getProperties().filter(isOwn)
      const isData = (type.flags & ts.TypeFlags.StructuredType) !== 0 && !type.isClass()
      if (!isData || type.getProperty('toFixed') !== undefined) return []
      for (const property of properties) {
        for (const keys of this.ofType(this.checker.getTypeOfSymbol(property))) this.record(keys)
      }
      return [properties.map(({ name }) => name)]
    })
  }

  private once(subject: ts.Node | ts.Type, find: () => string[][]): string[][] {
    if (this.open.has(subject)) return []
    this.open.add(subject)
    const found = find()
    this.open.delete(subject)
    return found
  }
}

function returnedBy(node: ts.Node): ts.Node[] {
  if (ts.isReturnStatement(node)) return node.expression === undefined ? [] : [node.expression]
  return ts.isFunctionLike(node) ? [] : node.getChildren().flatMap(returnedBy)
}
