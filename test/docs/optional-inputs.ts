/** Finds the optional members of everything that the SDK's functions take. */
import ts from 'typescript'

/** The declarations of those that do not accept `undefined`. */
export function strictOptionals(
  program: ts.Program,
  entries: readonly string[],
): ts.PropertySignature[] {
  const checker = program.getTypeChecker()
  const found = new Set<ts.PropertySignature>()
  const seen = { input: new Set<ts.Type>(), output: new Set<ts.Type>() }
  const isOwn = (node: ts.Node | undefined) =>
    node !== undefined &&
    !node.getSourceFile().fileName.includes('node_modules') &&
    !(ts.getCombinedModifierFlags(node as ts.Declaration) & ts.ModifierFlags.Private) &&
    !ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')

  function visit(type: ts.Type, side: 'input' | 'output', depth: number): void {
    if (seen[side].has(type) || depth > 8) return
    seen[side].add(type)
    const inner = (each: ts.Type, to = side) => visit(each, to, depth + 1)
    if (type.isUnionOrIntersection()) for (const each of type.types) visit(each, side, depth)
    if (!(type.flags & ts.TypeFlags.Object)) return
    // The elements of an iterable, and the result of a promise.
    if (!isOwn(type.getSymbol()?.declarations?.[0]))
      checker.getTypeArguments(type as ts.TypeReference).forEach((each) => inner(each))
    if (side === 'input' && type.isClass()) return
    for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
      if (side === 'input' || !isOwn(signature.declaration)) continue
      for (const parameter of signature.parameters)
        visit(checker.getTypeOfSymbol(parameter), 'input', 0)
    }
    for (const member of type.getProperties()) {
      const node = member.declarations?.[0]
      if (!isOwn(node)) continue
      inner(checker.getTypeOfSymbol(member))
      if (side === 'output' || !ts.isPropertySignature(node!) || !node.questionToken) continue
      const declared = checker.getTypeFromTypeNode(node.type!)
      if (!checker.isTypeAssignableTo(checker.getUndefinedType(), declared)) found.add(node)
    }
  }

  for (const entry of entries) {
    for (const name of checker.getExportsOfModule(
      checker.getSymbolAtLocation(program.getSourceFile(entry)!)!,
    )) {
      const symbol = name.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(name) : name
      if (symbol.flags & ts.SymbolFlags.Value) visit(checker.getTypeOfSymbol(symbol), 'output', 0)
      // A type that only a conditional type mentions is found by its name.
      const side = /Options$|Definition$/.test(name.name) ? 'input' : 'output'
      if (symbol.flags & ts.SymbolFlags.Type)
        visit(checker.getDeclaredTypeOfSymbol(symbol), side, 0)
    }
  }
  return [...found]
}
