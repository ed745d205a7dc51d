/** Calls this node's Admin service for a client of the HTTP API, with its checks and its audit. */
import { Metadata } from '@grpc/grpc-js'
import { ADMIN_SERVICE, type Handlers } from '../../../net/grpc/services.ts'
import type { LocalAdmin } from '../../../net/session/local-admin.ts'
import { errorOfStatus } from '../../../net/wire/error-codec.ts'
import type { Handler } from './guard.ts'

export function localAdmin(service: Handlers<typeof ADMIN_SERVICE>): LocalAdmin {
  return (name, fields, { identity, peer, deadline }) => {
    // The codecs fill in the defaults.
    const method = ADMIN_SERVICE[name]
    const call = {
      identity,
      request: method.requestDeserialize(method.requestSerialize(fields as never)),
      metadata: new Metadata(),
      getDeadline: () => deadline,
      getPath: () => method.path,
      getPeer: () => peer,
    }
    return new Promise((resolve, reject) => {
      ;(service[name] as Handler)(call as never, (status, response) => {
        if (status !== null) reject(errorOfStatus(status)!)
        else resolve(method.responseDeserialize(method.responseSerialize(response as never)))
      })
    })
  }
}
