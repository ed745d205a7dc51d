/**
 * The SDK reference: every export of the package, and the types that their signatures mention.
 * Signatures are printed as they are written in the source.
 */
import ts from 'typescript'
import { isOwn, isPublic, resolved } from './symbols.ts'
import type { Declarations } from './declarations.ts'
import { code, codeBlock, link, sentence, table, type PageBuilder } from './markdown.ts'

/** The leading sections and their exports, most used first. All other types follow by name. */
const SECTIONS: Readonly<Record<string, readonly string[]>> = {
  Connecting: ['RingKv'],
  'Reading and writing': ['RingKvClient'],
  Collections: ['Collection'],
  Transactions: ['Transaction'],
  'Error handling': [
    'RingKvError',
    'isBatchFailed',
    'isConflict',
    'isOutcomeUnknown',
    'isLeaseLost',
    'isRedoFailed',
    'describeConflict',
  ],
  Locks: ['Lock', 'HeldLock', 'Election'],
  'Work queues': ['WorkQueue', 'Job'],
  'Offline edits': ['OfflineSession', 'UNKNOWN_BASE'],
  Administration: ['RingKvAdmin'],
  Testing: ['startTestCluster', 'TestCluster', 'TestClusterOptions'],
}

/** The variable that stands for an instance of each class in method headings. */
const RECEIVERS: Readonly<Record<string, string>> = {
  RingKvClient: 'kv',
  Collection: 'collection',
  Transaction: 'tx',
  OfflineSession: 'session',
  Lock: 'lock',
  HeldLock: 'held',
  Election: 'election',
  WorkQueue: 'queue',
  Job: 'job',
  RingKvAdmin: 'admin',
  RingKvError: 'error',
}

/** Types that appear in signatures, but that applications neither construct nor inspect. */
const OPAQUE_TYPES: ReadonlySet<string> = new Set([
  'Brand',
  'OfflineState',
  'FieldSteps',
  'JsonLeaf',
  'ValueAt',
])

/** Descriptions for SDK users of declarations that are shared with the server. */
const SHARED_DESCRIPTIONS: Readonly<Record<string, string>> = {
  'error.code': 'The stable [error code](errors.md). Match on it rather than on the message.',
  'error.details':
    'Structured data that depends on the code: `ConflictDetails` for `CONFLICT`, and ' +
    '`UnresolvedOperation` for `OUTCOME_UNKNOWN`.',
  'error.retry': 'Whether and how the call can be [retried](errors.md#retry-advice).',
  CredentialFiles: 'The paths of the PEM files for mTLS.',
  'CredentialFiles.certificate': "The user's certificate.",
  'CredentialFiles.key': 'The private key of that certificate.',
  'OperationId.client': 'The id of the client that created the operation.',
  'OperationId.sequence': "The operation's sequence number within that client.",
}

const INTRODUCTION = `
The TypeScript client library. For an introduction, read the guides to the
[data model](../guide/data-model.md), [transactions](../guide/transactions.md),
[conflicts](../guide/conflicts.md) and [watches](../guide/watch.md). All error codes are listed in
the [error reference](errors.md).

\`\`\`ts
import { RingKv } from 'ringkv'

const kv = await RingKv.connect(['127.0.0.1:7401', '127.0.0.1:7402'])
await kv.put('greeting', 'hello')
console.log(await kv.getString('greeting'))
await kv.close()
\`\`\``

/** A method or property of a class, or a function of the `RingKv` object. */
interface Member {
  readonly symbol: ts.Symbol
  readonly heading: string
}

export function sdkPage(page: PageBuilder, declarations: Declarations): void {
  new SdkWriter(page, declarations).write()
}

class SdkWriter {
  private readonly page: PageBuilder
  private readonly declarations: Declarations
  private readonly checker: ts.TypeChecker
  /** Everything on the page, by its exported name or else its declared name. */
  private readonly symbols = new Map<string, ts.Symbol>()
  /** Exported names by declared name, such as `RingKvClient` for `Client`. */
  private readonly exportedNames = new Map<string, string>()

  constructor(page: PageBuilder, declarations: Declarations) {
    this.page = page
    this.declarations = declarations
    this.checker = declarations.checker
    const modules = [declarations.symbol('Sdk'), declarations.symbol('Testing')]
    for (const exported of modules.flatMap((each) => this.checker.getExportsOfModule(each))) {
      const symbol = resolved(this.checker, exported)
      this.symbols.set(exported.name, symbol)
      this.exportedNames.set(symbol.name, exported.name)
    }
    // Iteration also visits the entries that it adds.
    for (const symbol of this.symbols.values()) this.addMentionedTypes(symbol.declarations![0]!)
  }

  write(): void {
    const leading = Object.values(SECTIONS).flat()
    const types = [...this.symbols.keys()].filter((name) => !leading.includes(name)).sort()
    const sections = Object.entries({
      ...SECTIONS,
      Options: types.filter((name) => /Options?$/.test(name)),
      Types: types.filter((name) => !/Options?$/.test(name)),
    })
    const contents = sections.map(([title, names]) => {
      return [link(title, title), names.flatMap((name) => this.linksTo(name)).join(', ')]
    })
    this.page.add('# SDK reference', INTRODUCTION, table(['Section', 'Contents'], contents))
    for (const [title, names] of sections) {
      this.page.add(`## ${title}`)
      for (const name of names) this.writeSymbol(name)
    }
  }

  private addMentionedTypes(node: ts.Node): void {
    if (ts.isBlock(node) || (ts.isClassElement(node) && !this.isDocumented(node))) return
    if (ts.isTypeReferenceNode(node)) this.addType(node.typeName)
    if (ts.isClassDeclaration(node))
      this.inheritedBy(node).forEach((each) => this.addMentionedTypes(each))
    node.forEachChild((child) => this.addMentionedTypes(child))
  }

  private addType(reference: ts.Node): void {
    const alias = this.checker.getSymbolAtLocation(reference)
    const symbol = alias && resolved(this.checker, alias)
    const kinds = ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias
    if (!isOwn(symbol) || (symbol.flags & kinds) === 0) return
    const { name } = symbol
    if (OPAQUE_TYPES.has(name) || this.exportedNames.has(name) || this.symbols.has(name)) return
    this.symbols.set(name, symbol)
  }

  /** The members of a base class that has no section of its own. */
  private inheritedBy(declaration: ts.ClassDeclaration): readonly ts.ClassElement[] {
    const base = this.checker.getTypeAtLocation(declaration).getBaseTypes()?.[0]?.symbol
    if (!isOwn(base) || this.exportedNames.has(base.name)) return []
    return base.declarations!.find(ts.isClassDeclaration)?.members ?? []
  }

  private isDocumented(element: ts.ClassElement): boolean {
    if (ts.isConstructorDeclaration(element)) {
      return !ts.getJSDocTags(element).some(({ tagName }) => tagName.text === 'internal')
    }
    const symbol = element.name && this.checker.getSymbolAtLocation(element.name)
    return symbol !== undefined && isPublic(symbol)
  }

  /** Links for the table of contents: to the members of a class, otherwise to the symbol. */
  private linksTo(name: string): string[] {
    const members = name === 'RingKvError' ? [] : this.membersOf(name)
    if (members.length === 0) return [link(name, name)]
    return members
      .filter(({ heading }) => !heading.includes('['))
      .map(({ heading }) => link(heading.replace(/^\w+\./, ''), heading))
  }

  private membersOf(name: string): Member[] {
    const symbol = this.symbols.get(name)!
    const declaration = symbol.declarations![0]!
    if (ts.isVariableDeclaration(declaration)) {
      const type = this.checker.getTypeOfSymbol(symbol)
      const properties = type.flags === ts.TypeFlags.UniqueESSymbol ? [] : type.getProperties()
      return properties.map((each) => ({ symbol: each, heading: `${name}.${each.name}` }))
    }
    if (!ts.isClassDeclaration(declaration)) return []
    return [...this.inheritedBy(declaration), ...declaration.members]
      .filter((element) => this.isDocumented(element))
      .flatMap((element): Member[] => {
        if (ts.isConstructorDeclaration(element)) {
          const owner = this.checker.getTypeAtLocation(element.parent).symbol
          const constructor = owner.members!.get(ts.InternalSymbolName.Constructor)!
          return name === 'RingKvError' ? [] : [{ symbol: constructor, heading: `new ${name}` }]
        }
        const member = this.checker.getSymbolAtLocation(element.name!)!
        // All overloads share one section.
        if (element !== member.declarations![0]) return []
        const flags = ts.getCombinedModifierFlags(element)
        if ((flags & ts.ModifierFlags.Override) !== 0) return []
        const receiver = (flags & ts.ModifierFlags.Static) === 0 ? (RECEIVERS[name] ?? name) : name
        const heading = `${receiver}.${element.name!.getText()}`.replace('.[', '[')
        return [{ symbol: member, heading }]
      })
  }

  private writeSymbol(name: string): void {
    const symbol = this.symbols.get(name)!
    const declaration = symbol.declarations![0]!
    this.page.add(`### ${name}`)
    if (ts.isFunctionDeclaration(declaration)) {
      this.writeCallable(name, symbol)
      return
    }
    this.page.add(this.description(name, symbol))
    if (ts.isInterfaceDeclaration(declaration)) this.writeInterface(name, declaration)
    if (ts.isTypeAliasDeclaration(declaration)) this.writeAlias(name, declaration)
    if (!this.exportedNames.has(symbol.name)) this.page.add('_Not exported by name._')
    for (const member of this.membersOf(name)) {
      this.page.add(`#### ${member.heading.replace('[', '\\[')}`)
      this.writeCallable(member.heading, member.symbol)
    }
  }

  private writeCallable(heading: string, symbol: ts.Symbol): void {
    const signatures = overloadsOf(symbol).map((node) =>
      this.withExportedNames(this.signatureOf(symbol, node, heading.length)),
    )
    const tags = (wanted: string): string[] =>
      symbol
        .getJsDocTags()
        .filter(({ name }) => name === wanted)
        .map(({ text }) => ts.displayPartsToString(text).replace(/\s+/g, ' '))
    const items = [
      ...tags('param').map((text) => text.replace(/^(\w+) /, '- `$1`: ')),
      ...tags('returns').map((text) => `- Returns ${text}`),
      ...tags('throws').map((text) => `- Throws ${text}`),
    ]
    this.page.add(
      codeBlock('ts', signatures.map((each) => heading + each).join('\n')),
      this.description(heading, symbol),
      items.join('\n'),
      this.seeAlso(signatures.join('\n')),
    )
  }

  /** The signature without the name. `indent` is the length of the name, for line wrapping. */
  private signatureOf(symbol: ts.Symbol, node: ts.Declaration, indent: number): string {
    if (ts.isPropertyDeclaration(node) || ts.isGetAccessor(node)) {
      return `: ${node.type?.getText() ?? this.checker.typeToString(this.typeOf(symbol))}`
    }
    if (!ts.isFunctionLike(node)) {
      // The functions of `RingKv` forward `...args`, so only the compiler knows their parameters.
      const [signature] = this.typeOf(symbol).getCallSignatures()
      return this.checker.signatureToString(signature!).replaceAll(' | undefined', '')
    }
    const generics = (node.typeParameters ?? []).map((each) => each.getText())
    const start = generics.length === 0 ? '(' : `<${generics.join(', ')}>(`
    const end = node.type === undefined ? ')' : `): ${node.type.getText()}`
    const parameters = node.parameters.map(parameterText)
    const oneLine = start + parameters.join(', ') + end
    if (indent + oneLine.length <= 90) return oneLine
    return [start, ...parameters.map((parameter) => `  ${parameter},`), end].join('\n')
  }

  /** Fields of an exported base type are linked; those of any other base type are listed. */
  private writeInterface(name: string, declaration: ts.InterfaceDeclaration): void {
    const fieldsOf = (node: ts.Node): ts.Symbol[] =>
      this.checker.getTypeAtLocation(node).getProperties().filter(isPublic)
    const fields = new Map(fieldsOf(declaration).map((field) => [field.declarations![0]!, field]))
    const inheritance = (declaration.heritageClauses?.[0]?.types ?? [])
      .filter((base) => this.exportedNames.has(base.expression.getText()))
      .map((base) => {
        // A generic base has its own symbols for its fields, but the same declarations.
        const inherited = fieldsOf(base).filter((field) => fields.delete(field.declarations![0]!))
        const names = inherited.map((field) => code(field.name)).join(', ')
        return `Inherits ${names} from ${this.linkedType(base.getText())}.`
      })
    const rows = [...fields.values()].map((field) => {
      const isOptional = (field.flags & ts.SymbolFlags.Optional) !== 0
      const { type } = field.declarations![0] as ts.PropertySignature
      const text = type!.getText().replace(/\s+/g, ' ')
      const description = this.description(`${name}.${field.name}`, field)
      return [
        code(field.name + (isOptional ? '?' : '')),
        this.linkedType(
          isOptional ? text.replace(/^\((.*)\) \| undefined$| \| undefined$/, '$1') : text,
        ),
        description.replace('Default:', '**Default:**'),
      ]
    })
    this.page.add(table(['Field', 'Type', 'Description'], rows), ...inheritance)
  }

  private writeAlias(name: string, declaration: ts.TypeAliasDeclaration): void {
    const source = declaration.getText().replace(/^export /, '')
    let text = source.replace(/\breadonly (?=\w+\??:)/g, '')
    if (name === 'ErrorCode') {
      this.page.add('The codes are listed in the [error reference](errors.md).')
      return
    }
    // These refer to a value or type that the reader cannot see, so print the resulting type.
    if (source.includes('typeof ') || ts.isIndexedAccessTypeNode(declaration.type)) {
      const flags: ts.TypeFormatFlags =
        ts.TypeFormatFlags.InTypeAlias | ts.TypeFormatFlags.NoTruncation
      const type = this.checker.getTypeAtLocation(declaration)
      const expanded = this.checker.typeToString(type, undefined, flags).replaceAll('"', "'")
      text = `type ${name} = ${expanded}`
    }
    this.page.add(
      codeBlock('ts', this.withExportedNames(text)),
      this.seeAlso(text.slice(text.indexOf('=')).replace(/\/\*[^]*?\*\//g, '')),
    )
  }

  private typeOf(symbol: ts.Symbol): ts.Type {
    return this.checker.getTypeOfSymbol(symbol)
  }

  private description(subject: string, symbol: ts.Symbol): string {
    const text = this.page.required(
      subject,
      SHARED_DESCRIPTIONS[subject] ?? this.declarations.comment(symbol),
    )
    return text.includes('\n') ? text : sentence(text)
  }

  private withExportedNames(text: string): string {
    return text.replace(/\b[A-Z]\w+/g, (word) => this.exportedNames.get(word) ?? word)
  }

  /** A type expression for a table cell, with links to the types that it mentions. */
  private linkedType(text: string): string {
    const type = this.withExportedNames(text).replace(/\breadonly (?=\w+\??:)/g, '')
    const words = type.split(/\b/)
    if (!words.some((word) => this.symbols.has(word))) return code(type)
    const plain = (word: string): string => word.replace(/[<[]/g, '\\$&')
    return words.map((word) => (this.symbols.has(word) ? link(word, word) : plain(word))).join('')
  }

  private seeAlso(text: string): string {
    const words = new Set(this.withExportedNames(text).match(/\b[A-Z]\w+/g))
    const links = [...words].filter((word) => this.symbols.has(word)).map((to) => link(to, to))
    return links.length === 0 ? '' : `Types: ${links.join(', ')}`
  }
}

/**
 * The signatures that a caller chooses from. Left out are the implementation, and the overloads
 * without the value's type, which serve `ReturnType` and `Parameters`.
 */
function overloadsOf({ declarations = [] }: ts.Symbol): ts.Declaration[] {
  const overloads = declarations.filter(
    (node) => ts.isFunctionLike(node) && !('body' in node && node.body !== undefined),
  )
  const shown = overloads.filter((node) => !/<_V\b/.test(node.getFullText()))
  return shown.length > 0 ? shown : declarations.slice(0, 1)
}

/** A default of `{}` only makes the parameter optional, so it is printed as `?`. */
function parameterText(parameter: ts.ParameterDeclaration): string {
  const name = ts.isIdentifier(parameter.name) ? parameter.name.text : 'options'
  const dots = parameter.dotDotDotToken === undefined ? '' : '...'
  const text = dots + name + parameter.getText().slice(parameter.name.end - parameter.getStart())
  return text.replace(/^(\w+)(: [^]*) = \{\}$/, '$1?$2')
}
