/**
 * Generates shell completion scripts from the command tree: commands, subcommands and flags. The
 * scripts query the cluster for ids and names on demand.
 */
import { Argument, type Command } from 'commander'
import type { KvctlCommand } from './common/command.ts'
import { FORMATS } from './output/output.ts'
import type { Environment } from './common/session.ts'

/** Timeout for querying the cluster. It is short because the user is waiting at the prompt. */
const QUERY_TIMEOUT = '1s'

const SHELLS = ['bash', 'zsh', 'fish'] as const
type Shell = (typeof SHELLS)[number]

export function addCompletionCommand(program: KvctlCommand, { write }: Environment): void {
  program
    .command('completion')
    .description('print a shell completion script')
    .addArgument(new Argument('<shell>', 'shell to generate the script for').choices(SHELLS))
    .epilog(
      `
Examples:
  source <(kvctl completion bash)
  source <(kvctl completion zsh)
  kvctl completion fish > ~/.config/fish/completions/kvctl.fish`,
    )
    .action((shell: Shell) => {
      write(completionScript(program, shell))
    })
}

/** By argument name, the kvctl command that lists the argument's possible values. */
const VALUES: Readonly<Record<string, string>> = {
  collection: 'collection list',
  keyspace: 'keyspace list',
  node: 'node list',
  shard: 'shard list',
  task: 'task list',
}

/** The completions for a command path. */
interface Completions {
  readonly words: readonly string[]
  /** The command that lists further values; `''` if there is none. */
  readonly values: string
}

/** Words that may follow each command path (`''` = kvctl itself). */
export function completionWords(program: Command): ReadonlyMap<string, Completions> {
  const found = new Map<string, Completions>()
  const global = flagsOf(program)
  const visit = (command: Command, path: string): void => {
    const names = command.commands.map((child) => child.name())
    const words = [...names, ...(command === program ? [] : flagsOf(command)), ...global]
    const [argument] = command.registeredArguments
    found.set(path, { words, values: VALUES[argument?.name() ?? ''] ?? '' })
    for (const child of command.commands) visit(child, `${path} ${child.name()}`.trim())
  }
  visit(program, '')
  return found
}

function flagsOf(command: Command): string[] {
  return command.options.flatMap(({ long }) => (typeof long === 'string' ? [long] : []))
}

/** Global flags whose next word is a value, not a command. */
function valueFlagsOf(program: Command): string[] {
  return program.options
    .filter((option) => option.required)
    .flatMap(({ long, short }) => [long, short].filter((flag) => flag != null))
}

function completionScript(program: Command, shell: Shell): string {
  const words = completionWords(program)
  switch (shell) {
    case 'bash':
      return bashScript(program, words)
    case 'zsh':
      return `autoload -U +X bashcompinit && bashcompinit\n${bashScript(program, words)}`
    case 'fish':
      return fishScript(words)
  }
}

function bashScript(program: Command, words: ReadonlyMap<string, Completions>): string {
  const caseOf = ([path, { words: following, values }]: readonly [string, Completions]): string =>
    `"${path}") words="${following.join(' ')}"; values="${values}" ;;`
  const taking = valueFlagsOf(program).join('|')
  const groups = [...words].filter(([path]) => path !== '' && !path.includes(' '))
  return `_kvctl() {
  local path="" word before="" words="" values="" last="\${COMP_WORDS[COMP_CWORD-1]}"
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$before" in ${taking}) before=""; continue ;; esac
    before="$word"
    case "$word" in -*) ;; *) path="\${path:+$path }$word" ;; esac
    [ "$(printf '%s' "$path" | wc -w)" -ge 2 ] && break
  done
  case "$path" in
${[...words].map((each) => `    ${caseOf(each)}`).join('\n')}
    *) case "\${path%% *}" in
${groups.map((each) => `      ${caseOf(each)}`).join('\n')}
    esac ;;
  esac
  case "$last" in
    --keyspace) words=""; values="${VALUES['keyspace']!}" ;;
    -o|--output) words="${FORMATS.join(' ')}"; values="" ;;
  esac
  case "\${COMP_WORDS[COMP_CWORD]}" in
    -*) ;;
    *) [ -n "$values" ] && words="$words $(kvctl $values -o name --timeout ${QUERY_TIMEOUT} 2>/dev/null)" ;;
  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _kvctl kvctl
`
}

function fishScript(words: ReadonlyMap<string, Completions>): string {
  const lines: string[] = []
  for (const [path, { words: following, values }] of words) {
    const parts = path.split(' ').filter(Boolean)
    const seen = parts.map((part) => `__fish_seen_subcommand_from ${part}`).join('; and ')
    const test = path === '' ? '__fish_use_subcommand' : seen
    const names = following.filter((word) => !word.startsWith('-'))
    if (names.length > 0) {
      lines.push(`complete -c kvctl -f -n '${test}' -a '${names.join(' ')}'`)
    }
    if (values !== '') {
      const ask = `(kvctl ${values} -o name --timeout ${QUERY_TIMEOUT} 2>/dev/null)`
      lines.push(`complete -c kvctl -f -n '${test}' -a '${ask}'`)
    }
    for (const flag of following.filter((word) => word.startsWith('--'))) {
      lines.push(`complete -c kvctl -n '${test}' -l ${flag.slice(2)}`)
    }
  }
  return `${lines.join('\n')}\n`
}
