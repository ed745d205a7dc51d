/**
 * Reads and writes `contacts.json`, the node's persisted address book. It is only a hint for
 * finding peers, so a missing or corrupt file is treated as empty.
 */
import { type Contacts, NO_CONTACTS } from '../base/contacts.ts'
import { nodeId } from '../base/ids.ts'
import { type FileSystem, joinPath, readSmallFile, replaceSmallFile } from './file-system.ts'

const FORMAT_VERSION = 1
const CONTACTS_FILE = 'contacts.json'

export async function readContacts(fileSystem: FileSystem, directory: string): Promise<Contacts> {
  const content = await readSmallFile(fileSystem, joinPath(directory, CONTACTS_FILE))
  try {
    const stored = JSON.parse(content?.toString('utf8') ?? '') as Contacts & {
      readonly formatVersion: unknown
    }
    if (stored.formatVersion !== FORMAT_VERSION) return NO_CONTACTS
    return {
      placement: stored.placement.map(nodeId),
      nodes: stored.nodes.map(({ node, address, bootCounter }) => {
        return { node: nodeId(node), address, bootCounter }
      }),
      currentAtMs: stored.currentAtMs,
    }
  } catch {
    return NO_CONTACTS
  }
}

export function writeContacts(
  fileSystem: FileSystem,
  directory: string,
  { placement, nodes, currentAtMs }: Contacts,
): Promise<void> {
  const fields = { formatVersion: FORMAT_VERSION, placement, nodes, currentAtMs }
  const content = Buffer.from(`${JSON.stringify(fields, undefined, 2)}\n`)
  return replaceSmallFile(fileSystem, joinPath(directory, CONTACTS_FILE), content)
}
