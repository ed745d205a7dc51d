/** The guards of the web console, which acts with the operator's credentials. */
import type { MutantGroup } from '../mutant.ts'

const GUARDS = 'src/console/server/http/guards.ts'
const caughtBy = { tests: ['test/console/server.test.ts'] }

export const CONSOLE_GROUP: MutantGroup = {
  title: 'Web console',
  mutants: [
    {
      name: 'console-accepts-any-token',
      rule: 'the console rejects a request without its token',
      where: GUARDS,
      find: 'return left.length === right.length && timingSafeEqual(left, right)',
      put: 'return left.length === right.length',
      caughtBy,
    },
    {
      name: 'console-accepts-any-host',
      rule: 'the console rejects a request with a foreign Host header',
      where: GUARDS,
      find: 'if (!hosts.includes(host)) {',
      put: "if (host === '') {",
      caughtBy,
    },
    {
      name: 'console-accepts-any-origin',
      rule: 'the console rejects a request from another origin',
      where: GUARDS,
      find: 'if (headers.origin !== undefined && headers.origin !== `http://${host}`) {',
      put: "if (headers.origin === 'null') {",
      caughtBy,
    },
  ],
}
