/** `kvctl node invite`: lets a new machine join by a token that is good once. */
import { readFileSync } from 'node:fs'
import type { Command } from 'commander'
import { RingKvError } from '../../base/errors.ts'
import { Hints } from '../../base/hints.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import {
  openStore,
  placesOf,
  withPlaces,
  type Places,
  type StoreFlags,
} from './certificate-places.ts'
import { usageError } from './exit.ts'
import { INVITATIONS } from './kinds/invitation.ts'
import type { CliSession, RunCommand } from './session.ts'
import { parseDuration } from './units.ts'

interface InviteFlags extends StoreFlags {
  readonly for: string
  readonly list?: boolean
  readonly withdraw?: string
}

const YEAR_MS = 365 * 24 * 3_600_000
const DEFAULT_PORT = 7400
/** Any one of them that answers is enough. */
const ADDRESSES_MAX = 3

export function addInviteCommand(node: Command, run: RunCommand): void {
  withPlaces(node.command('invite [host...]'))
    .description('let a new machine join a secure cluster, by a token that is good once')
    .option('--for <duration>', 'how long the token is good, at most 24h', '1h')
    .option('--list', 'list the invitations that are open or were used lately')
    .option('--withdraw <id>', 'the token of this invitation is good for nothing any more')
    .addHelpText(
      'after',
      `
Name the machine by all names and addresses under which others reach it. The command runs where the CA's key is. It makes the
machine's certificate and key, and leaves them with the cluster, sealed by the token: nobody else can open them. Give the token only
to who starts the node. There it stands in RINGKV_JOIN_TOKEN or in a file (--join-token-file), where others cannot see it.

Examples:
  kvctl node invite db4.example 10.0.0.4
  kvctl node invite db4.example --for 10min -o json
  kvctl node invite --list
  kvctl node invite --withdraw 5f0c1d9a77e2`,
    )
    .action((hosts: readonly string[], flags: InviteFlags, self: Command) =>
      run(self, async (session) => {
        const { list = false, withdraw } = flags
        const isAbout = [hosts.length > 0, list, withdraw !== undefined].filter(Boolean).length
        if (isAbout !== 1) {
          throw usageError('name the hosts of the new machine, or say --list, or --withdraw ID')
        }
        if (list) {
          session.output.list({ ...INVITATIONS, rows: await session.admin().listInvitations() })
        } else if (withdraw !== undefined) {
          await session.admin().withdrawInvitation(withdraw)
          const { output } = session
          output.line(output.format === 'name' ? withdraw : `OK withdrew ${withdraw}`)
        } else await invite(session, hosts, flags)
      }),
    )
}

async function invite(
  session: CliSession,
  hosts: readonly string[],
  flags: InviteFlags,
): Promise<void> {
  const lifeMs = Math.round(parseDuration(flags.for))
  if (lifeMs <= 0 || lifeMs > parseDuration('24h')) {
    throw usageError(`--for must be above 0 and at most 24h, not ${flags.for}`)
  }
  // Loaded here, since help and completion load this file.
  const { encodeToken, hashOfSecret, newSecret, sealPacket } =
    await import('../../security/invitation.ts')
  const places = placesOf(flags)
  const store = await openStore(places)
  const packet = await store.issueFor(hosts, YEAR_MS)
  await checkAuthority(session, places, packet.certificate)
  const secret = newSecret()
  const invitation = await session.admin().inviteNode({
    hosts: [...hosts],
    secretHash: Buffer.from(hashOfSecret(secret), 'hex'),
    sealed: sealPacket(packet, secret),
    lifeMs,
  })
  store.keepWithoutKey(hosts, packet.certificate)
  tell(session, invitation, encodeToken(secret), await addressesOf(session))
}

/** With a certificate of another CA the new node would find nobody who talks to it. */
async function checkAuthority(
  { trustedCa }: CliSession,
  { certs }: Places,
  made: string,
): Promise<void> {
  if (trustedCa === undefined) {
    throw usageError('only a secure cluster has invitations: an insecure one takes every node')
  }
  const { certificatesIn, isIssuedBy } = await import('../../security/credentials.ts')
  const [certificate] = certificatesIn(made, certs)
  const authorities = certificatesIn(readFileSync(trustedCa, 'utf8'), trustedCa)
  if (authorities.some((authority) => isIssuedBy(certificate!, authority))) return
  throw usageError(
    `the CA in ${certs} is not that of this cluster (${trustedCa}): say by --certs and --ca-key where that is`,
  )
}

function tell(
  { output }: CliSession,
  invitation: wire.InvitationInfo,
  token: string,
  join: readonly string[],
): void {
  const [host = ''] = invitation.hosts
  const listen = `${host.includes(':') ? `[${host}]` : host}:${DEFAULT_PORT}`
  // Others on the new machine can see arguments.
  const options = { join: join.join(','), listen, data: '/var/lib/ringkv' }
  const command = `RINGKV_JOIN_TOKEN=${token} ${new Hints('kvd').command('', [], options)}`
  if (output.structured) {
    output.data({ ...(INVITATIONS.data(invitation) as object), token, join, command })
  } else if (output.format === 'name') output.line(token)
  else {
    output.list({ ...INVITATIONS, rows: [invitation] })
    output.line(output.paint('dim', 'start the new node by:'))
    output.line(command)
  }
}

/** Where the nodes say that they are; who may not ask for them goes by what he dials himself. */
async function addressesOf(session: CliSession): Promise<readonly string[]> {
  try {
    const nodes = await session.admin().listNodes()
    const up = nodes.filter(({ liveness, intent }) => liveness === 'up' && intent === 'member')
    const addresses = up.map(({ address }) => address ?? '')
    if (addresses.length > 0) return addresses.slice(0, ADDRESSES_MAX)
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
  }
  return session.endpoints
}
