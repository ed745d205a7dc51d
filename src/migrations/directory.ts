/** Converts `node.json` of formats 1 and 2. The node writes today's format when it starts. */
import { FatalError } from '../base/errors.ts'
import { FIRST_VERSION } from '../base/release.ts'

type Fields = Readonly<Record<string, unknown>>

/**
 * The fields in format 3. Format 2 has no cluster version, and format 1 no initial members either,
 * because release 0.1.0 took them from the configuration at each start.
 * @param founding the initial members in the configuration, if it has any
 * @throws FatalError `bad-configuration` if format 1 needs them
 */
export function upgradedNodeFile(file: string, fields: Fields, founding: unknown): Fields {
  const { formatVersion } = fields
  if (formatVersion !== 1 && formatVersion !== 2) return fields
  const upgraded = { ...fields, formatVersion: 3, clusterVersion: FIRST_VERSION }
  if (formatVersion === 2) return upgraded
  if (founding !== undefined) return { ...upgraded, founding }
  throw new FatalError(
    'bad-configuration',
    `${file} was written by RingKV 0.1.0: start this node once with the --members and --node-id that it used with that version`,
  )
}
