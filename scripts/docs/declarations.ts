/**
 * Reads declarations and their doc comments with the TypeScript compiler. The compiler loads only
 * the relative imports reachable from documented-types.ts and computes no diagnostics, which is
 * much faster than type-checking the project.
 */
import { dirname, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { resolved } from './symbols.ts'

const ROOT = fileURLToPath(new URL('./documented-types.ts', import.meta.url))
const OPTIONS: ts.CompilerOptions = {
  strict: true,
  target: ts.ScriptTarget.ES2022,
  module: ts.ModuleKind.ESNext,
  lib: ['lib.es2022.d.ts', 'lib.esnext.disposable.d.ts'],
  types: [],
}

export class Declarations {
  readonly checker: ts.TypeChecker
  private readonly root: ts.Symbol

  constructor() {
    const host = ts.createCompilerHost(OPTIONS, true)
    host.resolveModuleNameLiterals = (names, importer) =>
      names.map(({ text }) => ({
        resolvedModule: /^\..*\.ts$/.test(text)
          ? { resolvedFileName: resolve(dirname(importer), text), extension: ts.Extension.Ts }
          : undefined,
      }))
    const program = ts.createProgram([ROOT], OPTIONS, host)
    this.checker = program.getTypeChecker()
    this.root = this.checker.getSymbolAtLocation(program.getSourceFile(ROOT)!)!
  }

  /** The symbol that documented-types.ts exports under this name. */
  symbol(name: 'Sdk' | 'Testing' | 'ClusterSettings'): ts.Symbol {
    return resolved(this.checker, this.checker.tryGetMemberInModuleExports(name, this.root)!)
  }

  /** The doc comment of a symbol, without its tags. */
  comment(symbol: ts.Symbol): string {
    return ts.displayPartsToString(symbol.getDocumentationComment(this.checker))
  }
}
