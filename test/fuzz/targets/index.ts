import type { Target } from '../target.ts'
import { BACKUP_FILE_TARGETS } from './backup-files.ts'
import { BACKUP_TARGETS } from './backup.ts'
import { DOCUMENT_TARGETS } from './documents.ts'
import { HTTP_TARGETS } from './http.ts'
import { OFFLINE_TARGETS } from './offline.ts'
import { RESPONSE_TARGETS } from './responses.ts'
import { PEER_TARGETS } from './peers.ts'
import { PLACEMENT_TARGETS } from './placement.ts'
import { REQUEST_TARGETS } from './requests.ts'
import { SAVED_RUN_TARGET } from './saved-runs.ts'
import { SCAN_TARGETS } from './scans.ts'
import { SHARD_TARGETS } from './shard.ts'
import { STORAGE_TARGETS } from './storage.ts'
import { TEXT_TARGETS } from './texts.ts'

/** Add each new decoder to one of these lists; test/fuzz/fuzz.test.ts enforces it. */
export const TARGETS: readonly Target[] = [
  ...REQUEST_TARGETS,
  ...RESPONSE_TARGETS,
  ...DOCUMENT_TARGETS,
  ...OFFLINE_TARGETS,
  ...PEER_TARGETS,
  ...SHARD_TARGETS,
  ...SCAN_TARGETS,
  ...BACKUP_TARGETS,
  ...BACKUP_FILE_TARGETS,
  ...PLACEMENT_TARGETS,
  ...STORAGE_TARGETS,
  ...TEXT_TARGETS,
  ...HTTP_TARGETS,
  SAVED_RUN_TARGET,
]
