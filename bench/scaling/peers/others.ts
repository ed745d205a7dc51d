/** The peers of the measured member. Each dials it when the parent process sends its index. */
import { nodeId } from '../../../src/base/ids.ts'
import type { CredentialFiles } from '../../../src/security/credentials.ts'
import { HUB, startMember } from './member.ts'

export interface PeersPlan {
  readonly count: number
  /** The address of the measured member. */
  readonly hub: string
  readonly files: CredentialFiles | undefined
}

const { count, hub, files } = JSON.parse(process.argv[2]!) as PeersPlan
const members = await Promise.all(
  Array.from({ length: count }, (_, at) => startMember(nodeId(HUB + 1 + at), files)),
)
process.on('message', (at: number) => members[at]!.transport.setPeer(HUB, hub))
process.on('disconnect', () => process.exit())
process.send!(members.map(({ address }) => address))
