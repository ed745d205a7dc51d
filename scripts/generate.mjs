// Generates src/gen/ with protobufjs-cli, and proto/descriptors.binpb with buf. The build runs it.
// It does nothing if neither its inputs nor its outputs have changed since an earlier run, and it
// writes only files that change, so that tools which compare times see no change.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import protobuf from 'protobufjs'
import { methodTables } from './method-tables.mjs'
import { SCHEMA_TYPES, schemaModule } from './request-schema.mjs'
import { slim, slimTypes } from './slim-generated.mjs'

const require = createRequire(import.meta.url)
const bin = join(dirname(require.resolve('protobufjs-cli/package.json')), 'bin')
const protos = readdirSync('proto/ringkv/v1').map((name) => join('proto/ringkv/v1', name))
const DESCRIPTORS = 'proto/descriptors.binpb'
const SCRIPTS = ['generate', 'method-tables', 'request-schema', 'slim-generated']
const TOOLS = [
  '@bufbuild/buf',
  '@grpc/reflection',
  'grpc-health-check',
  'protobufjs',
  'protobufjs-cli',
]

if (existsSync(stampPath())) process.exit(0)
const out = mkdtempSync(join(tmpdir(), 'ringkv-gen-'))

// Only uint64 and sint64 are encoded exactly; other 64-bit types would be rounded silently.
for (const proto of protos) {
  const [found] =
    /\b(int64|fixed64|sfixed64|repeated sint64)\b/.exec(readFileSync(proto, 'utf8')) ?? []
  if (found) throw new Error(`${proto} uses ${found}: only uint64 and sint64 are carried exactly`)
}

const flags = '--no-create --no-verify --no-convert --no-delimited --no-typeurl --no-service'
const generate = [join(bin, 'pbjs'), '-t', 'static-module', '-w', 'esm', '--dts', '-p', 'proto']
const target = ['--force-number', '-o', join(out, 'ringkv.js'), ...protos]
execFileSync(process.execPath, [...generate, ...flags.split(' '), ...target])

const rewrite = (name, change) => {
  writeFileSync(join(out, name), change(readFileSync(join(out, name), 'utf8')))
}
rewrite('ringkv.js', slim)
rewrite('ringkv.d.ts', slimTypes)

const root = new protobuf.Root()
root.resolvePath = (_origin, target) => (target.startsWith('proto/') ? target : `proto/${target}`)
root.loadSync(protos, { keepCase: true }).resolveAll()
const methods = methodTables(root)
writeFileSync(join(out, 'methods.js'), methods.code)
writeFileSync(join(out, 'methods.d.ts'), methods.types)
writeFileSync(join(out, 'schema.js'), schemaModule(root))
writeFileSync(join(out, 'schema.d.ts'), SCHEMA_TYPES)

const generated = readdirSync(out).map((name) => [
  join('src/gen', name),
  readFileSync(join(out, name)),
])
generated.push([DESCRIPTORS, descriptorSet(join(out, 'proto'))])
rmSync(out, { recursive: true })

mkdirSync('src/gen', { recursive: true })
for (const [path, fresh] of generated) {
  if (!existsSync(path) || !fresh.equals(readFileSync(path))) writeFileSync(path, fresh)
}
const stamp = stampPath()
mkdirSync(dirname(stamp), { recursive: true })
writeFileSync(stamp, '')

/** The file whose existence says that the present inputs have generated the present outputs. */
function stampPath() {
  const paths = [
    ...protos,
    ...SCRIPTS.map((name) => `scripts/${name}.mjs`),
    ...TOOLS.map((name) => require.resolve(`${name}/package.json`)),
    ...(existsSync('src/gen') ? readdirSync('src/gen') : []).map((name) => join('src/gen', name)),
    DESCRIPTORS,
  ]
  const hash = createHash('sha256')
  for (const path of paths.filter(existsSync)) hash.update(path).update(readFileSync(path))
  return join('node_modules/.cache/ringkv-generate', hash.digest('hex'))
}

/** The descriptors of every service that a node serves, for gRPC reflection. */
function descriptorSet(sources) {
  const inPackage = (name, path) => join(dirname(require.resolve(`${name}/package.json`)), path)
  cpSync('proto/ringkv', join(sources, 'ringkv'), { recursive: true })
  cpSync(inPackage('grpc-health-check', 'proto/health'), join(sources, 'grpc/health'), {
    recursive: true,
  })
  cpSync(inPackage('@grpc/reflection', 'build/proto/grpc'), join(sources, 'grpc'), {
    recursive: true,
  })
  const options = ['--as-file-descriptor-set', '--exclude-source-info', '-o', '-']
  return execFileSync(inPackage('@bufbuild/buf', 'bin/buf'), ['build', sources, ...options])
}
