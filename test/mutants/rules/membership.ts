/** Node identity: copied data directories and changed addresses. */
import type { MutantGroup } from '../mutant.ts'

export const MEMBERSHIP: MutantGroup = {
  title: 'Cluster membership',
  mutants: [
    {
      name: 'copied-directory-serves',
      rule: 'of the processes that run on copies of one data directory, only the newest may continue',
      where: 'src/placement/commands/apply-nodes.ts',
      find: 'boot.counter < newest.counter || (boot.counter === newest.counter && boot.id !== newest.id)',
      put: 'boot.counter < newest.counter && boot.id === newest.id',
      caughtBy: { tests: ['test/placement/commands/apply-nodes.test.ts'] },
    },
    {
      name: 'older-address-accepted',
      rule: 'of two addresses of a node, the one from the later boot wins',
      where: 'src/server/common/peers/address-book.ts',
      find: 'known.bootCounter >= entry.bootCounter',
      put: 'known.address === entry.address',
      caughtBy: { tests: ['test/server/common/peers/address-book.test.ts'] },
    },
  ],
}
