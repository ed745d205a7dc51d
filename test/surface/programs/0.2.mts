/** Release 0.2: TLS and logins. */
import { RingKv, type ConnectOptions, type RingKvClient } from 'ringkv-client'

interface Settings extends ConnectOptions {
  readonly addresses: string[]
}
const open = <S extends Settings>(settings: S): Promise<RingKvClient> =>
  RingKv.connect(settings.addresses, settings)
const tls: NonNullable<ConnectOptions['tls']> = { ca: 'ca.crt', certificate: 'a.crt', key: 'a.key' }
await open({ addresses: [], tls })
await RingKv.connect([], { tls: { ca: 'ca.crt' }, user: 'ada', password: 'secret' })
const fake: Pick<typeof RingKv, 'connect'> = {
  connect: (addresses, options) => RingKv.connect(addresses, { ...options, token: 'token' }),
}
