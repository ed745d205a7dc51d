import type { MutantGroup } from '../mutant.ts'

const ROUTES = { tests: ['test/server/services/http/routes.test.ts'] }
const BAD_INPUT = { tests: ['test/server/services/http/bad-input.test.ts'] }
const ADMISSION = { tests: ['test/server/services/intake/call-queue.test.ts'] }

export const HTTP_API: MutantGroup = {
  title: 'HTTP API and admission control',
  mutants: [
    {
      name: 'if-match-merges',
      rule: 'a write under If-Match is never merged',
      where: 'src/server/services/http/write-routes.ts',
      find: 'CONFLICT_POLICY_ABORT',
      put: 'CONFLICT_POLICY_AUTO',
      caughtBy: ROUTES,
    },
    {
      name: 'if-match-on-expired-value',
      rule: 'If-Match needs a value that is neither deleted nor expired',
      where: 'src/server/services/http/write-routes.ts',
      find: 'return { compare, then:',
      put: "return { compare: required.kind === 'version' ? compare.slice(1) : compare, then:",
      caughtBy: ROUTES,
    },
    {
      name: 'empty-tag-overwrites',
      rule: 'an empty entity tag does not make a write unconditional',
      where: 'src/server/services/http/preconditions.ts',
      find: 'return context?.length ?',
      put: 'return context ?',
      caughtBy: ROUTES,
    },
    {
      name: 'pages-use-insecure-node',
      rule: 'a web page cannot use the HTTP API of an insecure node',
      where: 'src/server/services/http/serve.ts',
      find: 'checkNotFromPage(headers, exchange.identity, options)',
      put: '',
      caughtBy: BAD_INPUT,
    },
    {
      name: 'pipelined-requests-overtake',
      rule: 'pipelined HTTP requests run in order',
      where: 'src/server/services/http/protocol.ts',
      find: 'if (response.socket === null) {',
      put: 'if (connection.pipelined < 0) {',
      caughtBy: BAD_INPUT,
    },
    {
      name: 'body-validated-in-one-step',
      rule: 'the validation of a body stops at its first bad element',
      where: 'src/server/services/http/request-schemas.ts',
      find: 'validated(schema, rest,',
      put: 'validated(schema, rest && body,',
      caughtBy: BAD_INPUT,
    },
    {
      name: 'all-calls-start-in-one-turn',
      rule: 'a burst of unary calls leaves Raft its turns',
      where: 'src/server/services/intake/call-queue.ts',
      find: 'this.options.work.charge(call.admissionClass, REQUEST_COST)',
      put: 'this.options.work.charge(call.admissionClass, 0)',
      caughtBy: ADMISSION,
    },
    {
      name: 'stuck-calls-fill-admission',
      rule: 'calls that wait for a leader or a lock do not keep out the others',
      where: 'src/server/services/intake/call-queue.ts',
      find: 'const IDLE_GENERATION_MS = 50',
      put: 'const IDLE_GENERATION_MS = 1000',
      caughtBy: ADMISSION,
    },
    {
      name: 'slow-calls-leave-admission',
      rule: 'calls that wait for the processor keep out new ones',
      where: 'src/server/services/intake/call-queue.ts',
      find: 'const BUSY_GENERATION_MS = 1000',
      put: 'const BUSY_GENERATION_MS = 50',
      caughtBy: ADMISSION,
    },
    {
      name: 'all-refusals-in-one-turn',
      rule: 'the refusals of a long queue leave Raft its turns',
      where: 'src/server/services/intake/call-queue.ts',
      find: 'this.excess.splice(0, REFUSALS_PER_TURN)',
      put: 'this.excess.splice(0)',
      caughtBy: ADMISSION,
    },
    {
      name: 'flood-read-in-one-turn',
      rule: 'a flood of refused calls leaves Raft its turns',
      where: 'src/server/services/grpc/grpc-streams.ts',
      find: 'setReading(session, false)',
      put: '',
      caughtBy: ADMISSION,
    },
  ],
}
