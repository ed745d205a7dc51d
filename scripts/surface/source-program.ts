/** The sources as the TypeScript compiler sees them. */
import ts from 'typescript'

export function sourceProgram(): ts.Program {
  const read = ts.readConfigFile('tsconfig.build.json', (path) => ts.sys.readFile(path))
  const { fileNames, options } = ts.parseJsonConfigFileContent(read.config, ts.sys, process.cwd())
  return ts.createProgram(fileNames, options)
}

/** Whether RingKV declares it, and not a library. */
export function isOwn(symbol: ts.Symbol | undefined): symbol is ts.Symbol {
  const file = symbol?.declarations?.[0]?.getSourceFile().fileName
  return file !== undefined && !file.includes('node_modules')
}

/** What an import or a re-export stands for. */
export function resolved(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return (symbol.flags & ts.SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol)
}
