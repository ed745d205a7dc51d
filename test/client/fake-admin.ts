import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import type { AdminMethod } from '../../src/net/wire/admin-calls.ts'

/** An admin client whose calls go to these functions. */
export function fakeAdmin(
  handlers: Partial<Record<AdminMethod, (request) => unknown>>,
): AdminClient {
  const call = async (name: AdminMethod, request = {}) => await handlers[name]!(request)
  return Object.assign(new AdminClient([], { timeoutMs: 1 }), { call })
}
