/** An edit on a node, where the many elements of a list edit stay encoded. */
import type { Edit, ListEdit } from './edit.ts'
import type { Elements } from './types/list-chunks.ts'

export type EncodedEdit = Edit<{ readonly op: ListEdit['op']; readonly elements: Elements }>
