/** Who belongs to a cluster (docs/design/06-placement.md "Joining"). */
import type { MutantGroup } from '../mutant.ts'

export const MEMBERSHIP: MutantGroup = {
  title: 'Membership',
  mutants: [
    {
      name: 'copied-directory-serves',
      rule: 'of processes on copies of one data directory only the newest may run',
      where: 'src/placement/apply-nodes.ts',
      find: 'boot.counter < newest.counter || (boot.counter === newest.counter && boot.id !== newest.id)',
      put: 'boot.counter < newest.counter && boot.id === newest.id',
      caughtBy: { tests: ['test/placement/apply-nodes.test.ts'] },
    },
    {
      name: 'older-address-believed',
      rule: 'of two addresses of a node that of its newer life counts',
      where: 'src/server/peers/contact-book.ts',
      find: 'known.bootCounter >= news.bootCounter',
      put: 'known.address === news.address',
      caughtBy: { tests: ['test/server/peers/contact-book.test.ts'] },
    },
  ],
}
