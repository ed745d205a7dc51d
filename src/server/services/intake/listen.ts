import { once } from 'node:events'
import type { Server } from 'node:net'
import { hostOfAddress, portOf } from '../../../base/address.ts'
import { FatalError } from '../../../base/errors.ts'
import { messageOf } from '../../../base/message-of.ts'

/** @throws FatalError `address-in-use` */
export async function listenOn(address: string, server: Server, what: string): Promise<void> {
  try {
    await once(server.listen(portOf(address), hostOfAddress(address)), 'listening')
  } catch (cause) {
    const message = `cannot serve ${what} on ${address}: ${messageOf(cause)}`
    throw new FatalError('address-in-use', message, { cause })
  }
}
