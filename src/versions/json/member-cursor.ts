/** Reads the members of three versions of an object together, in the order of their names. */
import type { Children, JsonNode } from './node.ts'
import type { Sides } from './sides.ts'

export class MemberCursor {
  readonly members: Children
  /** The index of the next member. */
  next = 0

  constructor(members: Children) {
    this.members = members
  }

  get isDone(): boolean {
    return this.next === this.members.count
  }

  /** The name of the next member; undefined after the last. */
  get name(): string | undefined {
    return this.isDone ? undefined : this.members.name(this.next)
  }

  /** The name and value of the next member; undefined after the last. */
  get text(): string | undefined {
    return this.isDone ? undefined : this.members.text(this.next)
  }

  /** Moves past the next member if it has this name, and returns its value. */
  take(name: string): JsonNode | undefined {
    return this.name === name ? this.members.node(this.next++) : undefined
  }
}

/** Moves past the next members that all sides have alike, and returns their text, if any. */
export function takeEqualMembers([base, theirs, mine]: Sides<MemberCursor>): string | undefined {
  const from = base.next
  for (let { text } = base; text !== undefined; { text } = base) {
    if (text !== theirs.text || text !== mine.text) break
    base.next++
    theirs.next++
    mine.next++
  }
  return base.next > from ? base.members.text(from, base.next) : undefined
}

/** The least of the next names. At least one cursor must have a next member. */
export function firstName(cursors: Sides<MemberCursor>): string {
  let first: string | undefined
  for (const { name } of cursors) {
    if (name !== undefined && (first === undefined || name < first)) first = name
  }
  return first!
}
