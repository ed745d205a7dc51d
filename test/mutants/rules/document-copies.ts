/** Documents that leave a cluster and come back, through a backup or an export. */
import type { MutantGroup } from '../mutant.ts'

const BACKUP = 'test/backup/documents.test.ts'

export const DOCUMENT_COPIES: MutantGroup = {
  title: 'Documents in backups and exports',
  mutants: [
    {
      name: 'restore-ignores-cluster-version',
      rule: 'a backup records the cluster version, so that a restore into an older cluster warns',
      where: 'src/backup/write/metadata.ts',
      find: 'clusterVersion !== undefined &&',
      put: 'clusterVersion === 0 &&',
      caughtBy: { tests: [BACKUP] },
    },
    {
      name: 'import-accepts-any-json',
      rule: 'an imported document is canonical, since apply parses it without validation',
      where: 'src/server/services/backup/check-block.ts',
      find: "value?.type === 'json' && !isWellFormedValue(value)",
      put: "value?.type === 'int' && !isWellFormedValue(value)",
      caughtBy: { tests: [BACKUP] },
    },
    {
      name: 'export-omits-document-tag',
      rule: 'an exported document is not loaded as a string, an integer or a list',
      where: 'src/syntax/values.ts',
      find: 'return { json: rootOf(value) }',
      put: 'return rootOf(value) as JsonValue',
      caughtBy: { tests: ['test/syntax/values.test.ts'] },
    },
  ],
}
