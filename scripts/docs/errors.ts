/** The error reference, from the error table that the server and the SDK share. */
import { status } from '@grpc/grpc-js'
import { ERROR_TABLE, type RetryAdvice } from '../../src/base/errors.ts'
import { code, sentence, table, type PageBuilder } from './markdown.ts'

const RETRY_ADVICE: Readonly<Record<RetryAdvice, string>> = {
  no: 'Do not retry: the same request would fail again.',
  route: 'The gateway refreshes its shard map and retries automatically.',
  'same-id': 'Resend the same request with the same operation id.',
  'new-id': 'Run the transaction again from the start, with a new operation id.',
  resolve: 'The write may have taken effect. Call `resolve` to learn its outcome first.',
}

const INTRODUCTION = `
Every error that RingKV returns has one of the codes below. The SDK throws a
[\`RingKvError\`](sdk.md#ringkverror) with the code in \`code\` and the retry advice in \`retry\`. Match
on the code, not on the message. The last column is the [exit code](cli.md#exit-codes) of \`kvctl\`.`

const ON_THE_WIRE = `
In a session, a failed response carries the \`Error\` message of \`proto/ringkv/v1/kv.proto\`. A failed
unary call or stream ends with the gRPC status of the code, the status message \`CODE: message\`, and
the binary trailer \`ringkv-error-bin\`, which contains the same \`Error\`. It has the code as a number
and as a name, the message, any conflicts, the suggested backoff (\`retry_after_ms\`) and, for
\`OUTCOME_UNKNOWN\`, the operation id to pass to \`Resolve\`.

A node responds shortly before the caller's deadline, so that the caller receives one of these codes
instead of a timeout from its own gRPC library. The margin is 5% of the remaining time, at least
20 ms and at most 250 ms, but never more than half of the remaining time. If the node is unreachable
or the deadline is only a few milliseconds, the call can end with \`DEADLINE_EXCEEDED\` and no
trailer. The outcome of a write is then unknown, and a caller that sent an operation id can resolve
it. See [gRPC](grpc.md) and the [HTTP API](http.md#errors) for the use from other languages.`

export function errorsPage(page: PageBuilder): void {
  const codes = Object.entries(ERROR_TABLE)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, { wire, grpc, http, retry, exit, meaning }]) => [
      code(name),
      sentence(page.required(name, meaning)),
      code(retry),
      code(status[grpc]!),
      String(http),
      String(wire),
      String(exit),
    ])
  const advice = Object.entries(RETRY_ADVICE).map(([name, meaning]) => [code(name), meaning])
  page.add(
    '# Errors',
    INTRODUCTION,
    table(
      ['Code', 'Meaning', 'Retry', 'gRPC status', 'HTTP status', 'Wire number', 'Exit code'],
      codes,
    ),
    '## Retry advice',
    'The SDK retries safe requests by itself until the deadline of the call. See\n' +
      '[transactions](../guide/transactions.md) for retries and unknown outcomes.',
    table(['Retry', 'Meaning'], advice),
    '## Errors on the wire',
    ON_THE_WIRE,
  )
}
