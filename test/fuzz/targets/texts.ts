/** Fuzz targets for user-supplied files: settings, topologies, certificates and kvctl input. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decodeText } from '../../../src/base/text-encoding.ts'
import { LoadCheckpoint } from '../../../src/load/load-checkpoint.ts'
import { parseLoadLine } from '../../../src/load/json-records.ts'
import { parseScript } from '../../../src/cli/kvctl/keys/txn-parser.ts'
import { decodeOrderedKey, OfflineSession } from '../../../src/client/index.ts'
import { decodeResult, encodeResult } from '../../../src/client/wire/stored-result.ts'
import { resolveConfig, settingsOfFile } from '../../../src/config/load.ts'
import { readHostState } from '../../../src/deploy/plan/host-state.ts'
import { readTopology } from '../../../src/deploy/topology/read.ts'
import { certificatesIn, parseKey } from '../../../src/security/pem.ts'
import {
  decodePacket,
  decodeToken,
  encodeToken,
  newSecret,
  encryptPacket,
} from '../../../src/security/invitation.ts'
import { timestamp } from '../../../src/base/ids.ts'
import { CertificateSandbox, DAY_MS } from '../../security/support.ts'
import { oneOf, type Target } from '../target.ts'

const EXAMPLE = readFileSync('deploy/cluster.example.yaml')
const [HOST] = readTopology(EXAMPLE.toString(), 'cluster.yaml').hosts

/** Calls `use` with the path of a file that has this content. */
function asFile<T>(content: Buffer, use: (path: string) => T): T {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'ringkv-fuzz-'))
  const directory = temporary.path
  const path = join(directory, 'file')
  writeFileSync(path, content)
  return use(path)
}

const base64 = (text: string): string => Buffer.from(text).toString('base64')

const SETTINGS = `data: /data
insecure: true
logMax: 1GiB
raftHeartbeat: 100ms
members: [1=127.0.0.1:7401]
nodeId: 1
replicas: 1
labels: {zone: a}
`

const IDENTITY = { clusterId: 'c', nodeId: 1 }
const INSPECT_OUTPUT = `version 0.1.0
current 0.1.0
state ${HOST!.nodes[0]!.port} active
config ${HOST!.nodes[0]!.port} ${base64('data: /data')}
identity ${HOST!.nodes[0]!.port} ${base64(JSON.stringify(IDENTITY))}
`

const LINES = [
  '{"key":"a","value":"text"}',
  '{"key":{"bytes":"/wA="},"value":{"int":"9223372036854775807"},"expiry":4102444800}',
  '{"key":"l","value":["a",1,{"bytes":"AA=="}]}',
  '{"key":7,"value":{"json":{"a":[1.5,null,{"__proto__":"\\u00e9"}]}},"ttl":{"int":"60"}}',
]

const RESULTS = [undefined, { total: 5n, seats: [1, -0] }, [new Date(5), Buffer.of(1), null, 'é']]

const SCRIPTS = [
  'put a 1 --int\nincr a 5\nget a',
  'if a exists\ndel b\nelse\nput b "x y"',
  `if a = '{"n":1}' --json\npatch a '[{"op":"add","path":"/b","value":1.5}]'\npatch b '{"c":null}'`,
]

/**
 * A CA, a certificate and its key. They are random, so only these cases are not reproducible from a
 * seed.
 */
async function madeCertificates(): Promise<readonly Buffer[]> {
  const room = new CertificateSandbox()
  try {
    await room.store().createAuthority('test', DAY_MS)
    await room.store().create({ user: 'ada' }, DAY_MS)
    const { ca, certificate, key } = room.files('client-ada')
    return [ca, certificate, key].map((path) => readFileSync(path))
  } finally {
    room.remove()
  }
}

const CERTIFICATES = await madeCertificates()

function offlineSession(): string {
  const session = new OfflineSession({ actor: 'ada' })
  session.put('a', 'text')
  session.put('l', ['x', 1n])
  return session.export()
}

const text = (
  name: string,
  form: 'json' | 'text',
  samples: readonly string[],
  decode: (text: string) => unknown,
  covers: Target['covers'] = [],
): Target => ({
  name,
  covers,
  form,
  sample: (random) => Buffer.from(oneOf(random, samples)),
  decode: (bytes) => decode(bytes.toString('utf8')),
})

const SECRET = newSecret()
const PACKET = { ca: 'the CA', certificate: 'a certificate', key: 'a key' }

export const TEXT_TARGETS: readonly Target[] = [
  text('a join token', 'text', [encodeToken(SECRET)], decodeToken, [decodeToken]),
  {
    name: 'the result under an idempotency key',
    covers: [decodeResult],
    form: 'text',
    sample: (random) => Buffer.from(encodeResult(oneOf(random, RESULTS))),
    decode: (text) => decodeResult(text.toString()),
  },
  {
    name: 'an encrypted packet',
    covers: [decodePacket],
    form: 'bytes',
    sample: () => encryptPacket(PACKET, SECRET),
    decode: (bytes) => decodePacket(bytes, SECRET),
  },
  text(
    'an ordered key',
    'text',
    ['a$20b|7b#{a7}#1970-01-01T00:00:00.000Z#b42#Y57#', '#{Z8}#9999-12-31T23:59:59.999Z#a0#a1#'],
    (key) => decodeOrderedKey(key, ['string', { tag: 'number' }, 'date', 'number', 'bigint']),
    [decodeOrderedKey],
  ),
  text('a line of kvctl load', 'json', LINES, (line) => parseLoadLine(line)),
  text('a transaction of kvctl', 'text', SCRIPTS, parseScript),
  text('what inspect.sh prints', 'text', [INSPECT_OUTPUT], (printed) =>
    readHostState(printed, HOST!),
  ),
  text('a topology', 'text', [EXAMPLE.toString()], (yaml) => readTopology(yaml, 'cluster.yaml')),
  text('an exported offline session', 'json', [offlineSession()], (json) =>
    OfflineSession.import(json),
  ),
  {
    name: 'a configuration',
    covers: [decodeText],
    form: 'text',
    sample: () => Buffer.from(SETTINGS),
    decode: (bytes) => asFile(bytes, (path) => resolveConfig(settingsOfFile(path))),
  },
  {
    name: 'the checkpoint of kvctl load',
    covers: [],
    form: 'json',
    sample: () =>
      asFile(Buffer.from('x'), (path) => {
        const id = { client: 'ab'.repeat(16), sequence: 5, expiry: timestamp(99) }
        const unresolved = [{ id, keys: [{ keyspace: '', key: Buffer.from([0xff, 0]) }] }]
        new LoadCheckpoint(path, 'here').save({ line: 7, unresolved, untilMs: 1234 })
        return readFileSync(`${path}.load-progress`)
      }),
    decode: (bytes) =>
      asFile(bytes, (path) => {
        writeFileSync(`${path}.load-progress`, bytes)
        return new LoadCheckpoint(path, 'here').read()
      }),
  },
  {
    name: 'a certificate',
    covers: [],
    form: 'text',
    sample: (random) => oneOf(random, CERTIFICATES),
    decode: (bytes) => {
      certificatesIn(bytes.toString('utf8'), 'a.crt')
      parseKey(bytes.toString('utf8'), 'a.key')
    },
  },
]
