/** Turns the results and errors of cluster calls into replies for the browser. */
import { messageOf } from '../../base/message-of.ts'
import { RingKvError } from '../../base/errors.ts'
import { printable } from '../../base/printable.ts'
import { truncated } from '../../base/text.ts'
import type { Failure, Reply } from '../api/routes.ts'

/** Maximum length of an error message, which may list every node. */
const MESSAGE_LENGTH_MAX = 1000

export function failureOf(error: unknown): Failure {
  const code = error instanceof RingKvError ? error.code : 'INTERNAL'
  const message = messageOf(error)
  return { code, message: shortened(message, MESSAGE_LENGTH_MAX) }
}

/** Derives other data from a reply, and keeps its failure and age. */
export async function mapReply<From, To>(
  reply: Promise<Reply<From>>,
  derive: (data: From) => To | Promise<To>,
): Promise<Reply<To>> {
  const { data, ...rest } = await reply
  return data === undefined ? rest : { ...rest, data: await derive(data) }
}

/** Untrusted text as one line of limited length. */
export function shortened(text: string, lengthMax = 200): string {
  return printable(truncated(text, lengthMax))
}
