/** `kvctl list`: edits and prints list values. */
import type { KvctlCommand } from '../common/command.ts'
import type { KeyInput, ListResult, RingKvClient, Scalar } from '../../../client/index.ts'
import { expectList } from '../../../client/wire/entries.ts'
import { entryData, notFound } from './entry-data.ts'
import { keyOfArgument, nameOfKey } from '../../../syntax/key-names.ts'
import {
  displayValue,
  jsonOfValue,
  parseElement,
  plainValue,
  type ValueFlags,
} from '../../../syntax/values.ts'
import { addQueueCommands } from './queue-commands.ts'
import { addValueFlags } from './write-flags.ts'
import { printWrite } from './write-result.ts'

type ListEdit = (
  kv: RingKvClient,
  key: KeyInput,
  elements: readonly Scalar[],
) => Promise<ListResult>

const LIST_EDITS: readonly { name: string; description: string; edit: ListEdit }[] = [
  {
    name: 'append',
    description: 'add elements at the end of a list',
    edit: (kv, key, elements) => kv.listAppend(key, elements),
  },
  {
    name: 'prepend',
    description: 'add elements at the front of a list, in the order given',
    edit: (kv, key, elements) => kv.listPrepend(key, elements),
  },
  {
    name: 'remove',
    description: 'remove all occurrences of these elements from a list',
    edit: (kv, key, elements) => kv.listRemove(key, elements),
  },
]

export function addListCommands(program: KvctlCommand): void {
  const list = program.command('list').description('edit and print list values')
  for (const { name, description, edit } of LIST_EDITS) {
    addValueFlags(list.command(`${name} <key> <element...>`).description(description))
      .epilog(`\nExample:\n  kvctl list ${name} todo milk bread`)
      .run(async (session, keyName: string, texts: string[], flags: ValueFlags) => {
        const key = keyOfArgument(keyName)
        const elements = texts.map((text) => parseElement(text, flags))
        const result = await edit(await session.kv(), key, elements)
        const { output } = session
        if (output.structured || result.value === undefined) printWrite(output, key, result)
        else {
          const count = result.value.length
          output.line(
            `${output.paint('green', 'OK')} ${count} ${count === 1 ? 'element' : 'elements'}`,
          )
        }
      })
  }
  addQueueCommands(list)
  list
    .command('show <key>')
    .description('print the elements of a list (exit code 3 if not found)')
    .epilog(
      `\nExamples:\n  kvctl list show todo\n  kvctl list show todo -o wide       with their positions`,
    )
    .run(async (session, keyName: string) => {
      const key = keyOfArgument(keyName)
      const entry = await (await session.kv()).get(key)
      if (entry === undefined) throw notFound(key)
      const elements = expectList(nameOfKey(key), entry.value)
      if (session.output.structured) session.output.data(entryData(key, entry))
      else if (session.output.format === 'wide') {
        session.output.list({
          rows: elements.map((element, position) => ({ element, position })),
          columns: [
            { title: '#', text: ({ position }) => String(position), right: true },
            { title: 'element', text: ({ element }) => displayValue(element) },
          ],
          data: ({ element }) => jsonOfValue(element),
          name: ({ element }) => plainValue(element),
          empty: 'the list is empty',
        })
      } else if (elements.length > 0) session.output.plain(plainValue(elements))
    })
}
