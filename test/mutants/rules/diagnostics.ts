/** What the diagnostics calls may reveal. */
import type { MutantGroup } from '../mutant.ts'

const INSPECTOR = 'src/server/services/admin/diagnostics/inspector.ts'
const caughtBy = { tests: ['test/cluster/admin/diagnostics.test.ts'] }

export const DIAGNOSTICS: MutantGroup = {
  title: 'Diagnostics',
  mutants: [
    {
      name: 'diagnostics-show-unreadable-keys',
      rule: 'a diagnostics call shows a key only to a user who may read it',
      where: INSPECTOR,
      find: "permissions.coversKey('read',",
      put: "permissions.coversKey('write',",
      caughtBy,
    },
    {
      name: 'diagnostics-ignore-hide-keys',
      rule: 'a diagnostics call for a debug bundle returns no keys',
      where: INSPECTOR,
      find: '(!hidesAll && this.mayRead(key))',
      put: '(hidesAll || this.mayRead(key))',
      caughtBy,
    },
  ],
}
