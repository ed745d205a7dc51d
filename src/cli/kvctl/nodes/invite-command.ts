/** `kvctl node invite`: lets a new machine join a secure cluster with a single-use token. */
import { readFileSync } from 'node:fs'
import type { KvctlCommand } from '../common/command.ts'
import { RingKvError } from '../../../base/errors.ts'
import { Hints } from '../../../base/hints.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  openStore,
  certificatePathsOf,
  withCertificatePaths,
  type CertificatePaths,
  type StoreFlags,
} from '../security/certificate-paths.ts'
import { usageError } from '../../../base/exit.ts'
import { INVITATIONS } from '../layouts/invitation.ts'
import type { CliSession } from '../common/session.ts'
import { parseDuration } from '../../../syntax/units.ts'

interface InviteFlags extends StoreFlags {
  readonly for: string
  readonly list?: boolean
  readonly withdraw?: string
}

const YEAR_MS = 365 * 24 * 3_600_000
const DEFAULT_PORT = 7400
/** Number of join addresses to print. One reachable address is enough to join. */
const ADDRESSES_MAX = 3

export function addInviteCommand(node: KvctlCommand): void {
  withCertificatePaths(node.command('invite [host...]'))
    .description('create a single-use token with which a new machine joins a secure cluster')
    .option('--for <duration>', 'validity period of the token, at most 24h', '1h')
    .option('--list', 'list open and recently used invitations')
    .option('--withdraw <id>', 'withdraw this invitation and invalidate its token')
    .epilog(
      `
Specify every host name and address under which the new machine is reached. Run the command where
the CA key is stored. It creates the machine's certificate and key, and stores them in the cluster
encrypted with the token. Keep the token secret. Pass it to the new node in RINGKV_JOIN_TOKEN or
in a file (--join-token-file), where other users cannot see it.

Examples:
  kvctl node invite db4.example 10.0.0.4
  kvctl node invite db4.example --for 10min -o json
  kvctl node invite --list
  kvctl node invite --withdraw 5f0c1d9a77e2`,
    )
    .run(async (session, hosts: readonly string[], flags: InviteFlags) => {
      const { list = false, withdraw } = flags
      const modeCount = [hosts.length > 0, list, withdraw !== undefined].filter(Boolean).length
      if (modeCount !== 1) {
        throw usageError(
          'specify one of: the host names of the new machine, --list, or --withdraw ID',
        )
      }
      if (list) {
        session.output.list({ ...INVITATIONS, rows: await session.admin().list('invitations') })
      } else if (withdraw !== undefined) {
        await session.admin().call('WithdrawInvitation', { id: withdraw })
        const { output } = session
        output.line(output.format === 'name' ? withdraw : `OK withdrew ${withdraw}`)
      } else await invite(session, hosts, flags)
    })
}

async function invite(
  session: CliSession,
  hosts: readonly string[],
  flags: InviteFlags,
): Promise<void> {
  const validityMs = Math.round(parseDuration(flags.for))
  if (validityMs <= 0 || validityMs > parseDuration('24h')) {
    throw usageError(`--for must be greater than 0 and at most 24h, got ${flags.for}`)
  }
  // Imported lazily, because help and completion also load this file.
  const { encodeToken, hashOfSecret, newSecret, encryptPacket } =
    await import('../../../security/invitation.ts')
  const places = certificatePathsOf(flags)
  const store = await openStore(places)
  const packet = await store.issueFor(hosts, YEAR_MS)
  await checkAuthority(session, places, packet.certificate)
  const secret = newSecret()
  const invitation = await session.admin().call('InviteNode', {
    hosts: [...hosts],
    secretHash: Buffer.from(hashOfSecret(secret), 'hex'),
    sealed: encryptPacket(packet, secret),
    lifeMs: validityMs,
  })
  store.keepWithoutKey(hosts, packet.certificate)
  printInvitation(session, invitation, encodeToken(secret), await addressesOf(session))
}

/**
 * Verifies that the cluster trusts the issuing CA; otherwise all peers would reject the new node.
 */
async function checkAuthority(
  { trustedCa }: CliSession,
  { certs }: CertificatePaths,
  made: string,
): Promise<void> {
  if (trustedCa === undefined) {
    throw usageError('invitations require a secure cluster; an insecure cluster accepts any node')
  }
  const { certificatesIn } = await import('../../../security/pem.ts')
  const { isIssuedBy } = await import('../../../security/chain.ts')
  const chain = certificatesIn(made, certs)
  const authorities = certificatesIn(readFileSync(trustedCa, 'utf8'), trustedCa)
  if (chain.some((each) => authorities.some((authority) => isIssuedBy(each, authority)))) return
  throw usageError(
    `the CA in ${certs} is not this cluster's CA (${trustedCa}); ` +
      'specify the correct one with --certs and --ca-key',
  )
}

function printInvitation(
  { output }: CliSession,
  invitation: wire.InvitationInfo,
  token: string,
  join: readonly string[],
): void {
  const [host = ''] = invitation.hosts
  const listen = `${host.includes(':') ? `[${host}]` : host}:${DEFAULT_PORT}`
  // The token goes in the environment, because other users can see command-line arguments.
  const options = { join: join.join(','), listen, data: '/var/lib/ringkv' }
  const command = `RINGKV_JOIN_TOKEN=${token} ${new Hints('kvd').command('', [], options)}`
  if (output.structured) {
    output.data({ ...(INVITATIONS.data(invitation) as object), token, join, command })
  } else if (output.format === 'name') output.line(token)
  else {
    output.list({ ...INVITATIONS, rows: [invitation] })
    output.line(output.paint('dim', 'start the new node with:'))
    output.line(command)
  }
}

/**
 * The advertised addresses of live nodes. Falls back to the caller's endpoints if it may not list
 * nodes.
 */
async function addressesOf(session: CliSession): Promise<readonly string[]> {
  try {
    const nodes = await session.admin().list('nodes')
    const up = nodes.filter(({ liveness, intent }) => liveness === 'up' && intent === 'member')
    const addresses = up.map(({ address }) => address ?? '')
    if (addresses.length > 0) return addresses.slice(0, ADDRESSES_MAX)
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
  }
  return session.endpoints
}
