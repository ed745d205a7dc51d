/** Fuzz targets for the files of a backup repository. */
import { createHash } from 'node:crypto'
import { EncryptionKey } from '../../../src/backup/repository/encryption-key.ts'
import {
  compressBlock,
  decodeFile,
  encodeFile,
} from '../../../src/backup/repository/file-format.ts'
import type { Target } from '../target.ts'

const KEY = new EncryptionKey('ab'.repeat(32)).forRepository('r')

export const BACKUP_FILE_TARGETS: readonly Target[] = [undefined, KEY].map((key) => {
  const identity = { repository: 'r', path: 'p', key }
  return {
    name: `${key === undefined ? 'plain' : 'encrypted'} backup file`,
    covers: [decodeFile],
    form: 'bytes',
    sample: (random) => {
      const block = () => compressBlock(Buffer.from('row '.repeat(random.integer(0, 200))))
      return encodeFile(identity, Array.from({ length: random.integer(0, 3) }, block))
    },
    fixChecksum: (bytes) => {
      const checksum = createHash('sha256').update('r/p\n').update(bytes.subarray(0, -32)).digest()
      if (bytes.length >= checksum.length) checksum.copy(bytes, bytes.length - checksum.length)
    },
    decode: (bytes) => [...decodeFile(identity, bytes)],
  }
})
