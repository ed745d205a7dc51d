/** Classifies the symbols that the TypeScript compiler finds in the sources. */
import ts from 'typescript'

const HIDDEN = ts.ModifierFlags.Private | ts.ModifierFlags.Protected

/** Whether the symbol is declared in RingKV rather than in a library. */
export function isOwn(symbol: ts.Symbol | undefined): symbol is ts.Symbol {
  const file = symbol?.declarations?.[0]?.getSourceFile().fileName
  return file !== undefined && !file.includes('node_modules')
}

/** Resolves an import or re-export to the original symbol. */
export function resolved(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return (symbol.flags & ts.SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol)
}

/** Whether a member is part of the public API: not private, protected or tagged as internal. */
export function isPublic(symbol: ts.Symbol): boolean {
  if (!isOwn(symbol) || symbol.name.startsWith('#')) return false
  const isHidden = (ts.getCombinedModifierFlags(symbol.declarations![0]!) & HIDDEN) !== 0
  return !isHidden && !symbol.getJsDocTags().some(({ name }) => name === 'internal')
}
