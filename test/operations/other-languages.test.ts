/** Clients that are not built on grpc-js: grpcurl (Go) and Python, against three real nodes. */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { useCluster } from '../e2e/harness/cluster.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/** Debian installs its modules for the system's interpreter only. */
const PYTHONS = ['/usr/bin/python3', 'python3']
/** Runs the example, and then uses its functions as a program that copied them would. */
const EXAMPLE_AND_MORE = `exec(open("examples/python/client.py").read())
missing = get(b"created").context
put(b"created", kv.Value(string="first"), context=missing)
try:
    put(b"created", kv.Value(string="second"), context=missing)
except grpc.RpcError as failure:
    print("second creation:", error_of(failure).name)

keys = [b"large:%d" % at for at in range(5)]
for key in keys:
    put(key, kv.Value(bytes=bytes(1_000_000)))
gets = [kv.Operation(get=kv.GetRequest(key=key)) for key in keys]
results = call("Transact", kv.TransactRequest(header=header(), then=gets)).results
print("large response:", sum(len(result.row.value.bytes) for result in results), flush=True)

# The children must not use the channels of their parent.
call = lambda *_: kv.BeginResponse(timestamp=1)
reader, writer = os.pipe()
ids = set()
for _ in range(2):
    if os.fork() == 0:
        os.write(writer, header().SerializeToString())
        os._exit(0)
    ids.add(os.read(reader, 100))
print("ids after a fork:", len(ids))`

const run = promisify(execFile)
const works = (program: string, ...args: string[]): boolean => spawnSync(program, args).status === 0

describe('clients in other languages', () => {
  const cluster = useCluster()

  it('grpcurl lists, describes and calls the services through reflection', async function () {
    if (!works('grpcurl', '-version')) this.skip()
    const grpcurl = async (options: string[], ...command: string[]): Promise<string> => {
      const { listen } = cluster.current.node(2)
      return (await run('grpcurl', ['-plaintext', ...options, listen, ...command])).stdout
    }
    const services = (await grpcurl([], 'list')).trim().split('\n')
    for (const name of ['ringkv.v1.Kv', 'ringkv.v1.Admin', 'grpc.health.v1.Health']) {
      assert.ok(services.includes(name), name)
    }
    for (const name of services) assert.match(await grpcurl([], 'describe', name), /is a service/)
    const put = '{"key":"aw==","value":{"string":"v"},"if_absent":true}'
    const year = ['-max-time', '31536000']
    assert.match(await grpcurl([...year, '-d', put], 'ringkv.v1.Kv/Put'), /WRITE_OUTCOME_APPLIED/)
    await assert.rejects(grpcurl(['-d', put], 'ringkv.v1.Kv/Put'), /CONFLICT/)
    assert.match(await grpcurl(['-d', '{"key":"aw=="}'], 'ringkv.v1.Kv/Get'), /"string": "v"/)
    assert.match(await grpcurl([], 'ringkv.v1.Admin/Status'), /"nodesUp": 3/)
    assert.match(await grpcurl([], 'grpc.health.v1.Health/Check'), /"SERVING"/)
  })

  it('the Python example runs while one of its nodes is down', async function () {
    const python = PYTHONS.find((program) => works(program, '-c', 'import grpc, grpc_tools'))
    if (python === undefined) this.skip()
    const { directory, endpoints } = cluster.current
    const outputs = [`--python_out=${directory}`, `--grpc_python_out=${directory}`]
    const protoc = ['-m', 'grpc_tools.protoc', '-I', 'proto', ...outputs, 'ringkv/v1/kv.proto']
    await run(python, protoc, { cwd: ROOT })
    await cluster.current.node(2).kill()
    const env = { PATH: process.env['PATH'], PYTHONPATH: directory }
    const example = ['-c', EXAMPLE_AND_MORE, ...endpoints]
    const { stdout } = await run(python, example, { cwd: ROOT, env })
    assert.deepEqual(stdout.trim().split('\n'), [
      'greeting: hello',
      'transfer: True [70, 30]',
      'conflict: hi against hey',
      'after a repeated deposit: 35',
      'second creation: CONFLICT',
      'large response: 5000000',
      'ids after a fork: 2',
    ])
  })
})
