/** Names a request in lists of slow requests. */
import { printable } from '../base/printable.ts'

interface NamedRequest {
  readonly kind?: string | null
  readonly query?: { readonly collection?: string | null; readonly index?: string | null } | null
}

/** The kind of the request, followed by the collection and index of a query or count. */
export function requestLabel({ kind, query }: NamedRequest): string {
  return printable([kind, query?.collection, query?.index].filter(Boolean).join(' '))
}
