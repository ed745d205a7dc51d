/**
 * The entry point of `kvd placement-recover`. It opens the data directory of a stopped node, and
 * runs the recovery in lifecycle/placement-recovery.ts.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { FatalError } from '../../base/errors.ts'
import type { Config } from '../../config/config.ts'
import { isDataDirectory } from '../../storage/data-directory.ts'
import { nodeFileSystem } from '../../storage/node-files.ts'
import {
  recoverPlacementIn,
  type SurvivingPlacement,
} from '../store/lifecycle/placement-recovery.ts'
import { openDirectory } from './node-process.ts'

/**
 * Returns the placement state that the directory holds. With `apply`, its node becomes the only
 * member of the placement group at its next start.
 * @throws FatalError if the directory is unusable, or holds no placement state
 */
export async function recoverPlacement(
  config: Config,
  apply: boolean,
): Promise<SurvivingPlacement> {
  const { data } = config
  if (!(await isDataDirectory(nodeFileSystem, data))) {
    throw new FatalError('data-directory-unusable', `${data} is not the data directory of a node`)
  }
  becomeOwnerOf(data)
  const directory = await openDirectory(config, (error) => {
    throw error
  })
  try {
    return await recoverPlacementIn(directory, data, apply)
  } finally {
    await directory.close()
  }
}

/**
 * Opening a directory creates files in it, even without `apply`. If root owned them, a node that
 * runs as a service user could not start afterwards.
 */
function becomeOwnerOf(data: string): void {
  if (process.getuid?.() !== 0) return
  const { uid, gid } = statSync(join(data, 'node.json'))
  if (uid === 0) return
  process.setgid!(gid)
  process.setuid!(uid)
}
