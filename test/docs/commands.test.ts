/** Checks that every command in the manual, in help texts and in messages is valid. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import ts from 'typescript'
import { commandsIn, problemOf, PROGRAMS, PROJECT } from './command-lines.ts'

function filesBelow(directory: string, ending: string): string[] {
  const found = readdirSync(join(PROJECT, directory), { recursive: true, encoding: 'utf8' })
  return found.filter((name) => name.endsWith(ending)).map((name) => join(directory, name))
}

const DOCUMENTS = ['README.md', ...filesBelow('docs', '.md')]

/** The fenced blocks, including those indented in lists, and the inline code of a page. */
function codeOf(markdown: string): string {
  const [...codes] = markdown.matchAll(/^ *```\w*\n([^]*?)^ *```$|`([^`\n]+)`/gm)
  return codes.map(([, block, inline]) => block ?? inline ?? '').join('\n')
}

/** The string literals of a source file, with concatenations joined and X for interpolations. */
function textsOf(path: string): string[] {
  const source = ts.createSourceFile(
    path,
    readFileSync(join(PROJECT, path), 'utf8'),
    ts.ScriptTarget.Latest,
  )
  const texts: string[] = []
  const visit = (node: ts.Node): void => {
    const text = textOf(node)
    if (text === undefined) ts.forEachChild(node, visit)
    else texts.push(text)
  }
  visit(source)
  return texts
}

function textOf(node: ts.Node): string | undefined {
  if (ts.isStringLiteralLike(node)) return node.text
  if (ts.isTemplateExpression(node)) {
    return node.head.text + node.templateSpans.map(({ literal }) => `X${literal.text}`).join('')
  }
  if (!ts.isBinaryExpression(node) || node.operatorToken.kind !== ts.SyntaxKind.PlusToken) return
  const [left, right] = [textOf(node.left), textOf(node.right)]
  return left === undefined || right === undefined ? undefined : left + right
}

function helpOf(command: Command): string {
  let help = ''
  command.configureOutput({ writeOut: (text) => (help += text) })
  command.outputHelp()
  command.configureOutput({ writeOut: () => {} })
  return [help, ...command.commands.map(helpOf)].join('\n')
}

function assertAllValid(commands: readonly string[][]): void {
  const problems = commands.flatMap((words) => {
    const problem = problemOf(words)
    return problem === undefined ? [] : [`${words.join(' ')}: ${problem}`]
  })
  assert.deepEqual(problems, [])
}

describe('commands', () => {
  for (const path of DOCUMENTS) {
    it(`in ${path} are valid`, () => {
      const commands = commandsIn(codeOf(readFileSync(join(PROJECT, path), 'utf8')))
      // The CLI reference has a generated synopsis for each command, which is not a command line.
      assertAllValid(commands.filter((words) => !words.includes('[options]')))
    })
  }

  for (const [name, program] of Object.entries(PROGRAMS)) {
    it(`in the help of ${name} are valid`, () => {
      const help = helpOf(program)
      assert.match(help, new RegExp(`Usage: ${name}`))
      assertAllValid(commandsIn(help.replaceAll(/^Usage: .*$/gm, '')))
    })
  }

  it('in messages are valid', () => {
    const sources = filesBelow('src', '.ts').filter((path) => !path.startsWith('src/gen'))
    const named = sources.filter((path) =>
      /kvctl|kvbench|npm run/.test(readFileSync(join(PROJECT, path), 'utf8')),
    )
    const commands = named.flatMap(textsOf).flatMap(commandsIn)
    assert.ok(commands.length > 10)
    // Skip commands with an interpolated name: the help texts have them in full.
    assertAllValid(commands.filter((words) => !words.slice(1, 3).includes('X')))
  })
})
