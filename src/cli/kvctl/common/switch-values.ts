/**
 * A switch takes no value, so the parser makes the next word an argument: `define --wait true`
 * would name a collection, and `node remove 2 --wait 3` a second node.
 */
import type { Command } from 'commander'
import { usageError } from '../../../base/exit.ts'
import { quoted } from '../../../base/printable.ts'
import { durationOf } from '../../../base/quantities.ts'

const BOOLEAN = /^(?:true|false|yes|no|on|off)$/i

/** Throws a usage error if an optional argument may be meant as the value of a switch. */
export function checkSwitchValues(command: Command): void {
  const { args, options, registeredArguments } = command
  const words = wordsOf(command)
  const end = words.includes('--') ? words.indexOf('--') : words.length
  for (const [at, flag] of words.slice(0, end).entries()) {
    if (!options.some((it) => it.long === flag && !it.required && !it.optional)) continue
    const isSeparated = at + 1 === end
    const word = words[at + (isSeparated ? 2 : 1)] ?? ''
    const position = args.lastIndexOf(word)
    if (position === -1 || (isSeparated && position === 0)) continue
    const argument = registeredArguments[position] ?? registeredArguments.at(-1)!
    const isList = argument.variadic
    if (argument.name() === 'value' || (argument.required && !isList)) continue
    // In other commands, --wait takes a time. A command that lists nodes needs at least one.
    const isTime =
      flag === '--wait' && durationOf(word, 1) !== undefined && !(isList && args.length === 1)
    const isBit = isList && position > 0 && /^[01]$/.test(word)
    if (BOOLEAN.test(word) || isTime || isBit) {
      throw usageError(
        `${flag} takes no value here, so ${quoted(word)} would be an argument; if it is one, put it before ${flag}`,
      )
    }
  }
}

/** Commander keeps the order of options and arguments only in an undeclared field. */
function wordsOf(command: Command): readonly string[] {
  if (command.parent !== null) return wordsOf(command.parent)
  return (command as Command & { readonly rawArgs: readonly string[] }).rawArgs
}
