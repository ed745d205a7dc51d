/** Assembles the scripts of `deploy/host/` for execution on a host. */
import { readFileSync } from 'node:fs'
import { singleQuoted } from '../../base/hints.ts'

export type ScriptName =
  | 'backup'
  | 'certify'
  | 'check'
  | 'configure'
  | 'erase'
  | 'hardware'
  | 'inspect'
  | 'install'
  | 'layout'
  | 'lock'
  | 'repair'
  | 'roll'
  | 'service'
  | 'use'

/** A named script or a user's command, with its input variables. */
export interface Script {
  readonly name: ScriptName | { readonly command: string }
  readonly variables: Readonly<Record<string, string>>
}

/** The relative path is the same in the source tree and in an installed package. */
const FOLDER = new URL('../../../deploy/host/', import.meta.url)

/**
 * Builds the text for a shell's standard input. The body is wrapped in braces, so that the shell
 * reads all of it before running any, and no command can consume the rest as its input.
 */
export function hostScript({ name, variables }: Script): string {
  const body =
    typeof name === 'string' ? readFileSync(new URL(`${name}.sh`, FOLDER), 'utf8') : name.command
  const assigned = Object.entries(variables).map(([key, value]) => `${key}=${singleQuoted(value)}`)
  return [
    ...assigned,
    // Nodes run as another user, and must read what is installed.
    'umask 022',
    // System tools are not in every user's PATH.
    'PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin',
    '{',
    body,
    'exit',
    '} </dev/null',
    '',
  ].join('\n')
}
