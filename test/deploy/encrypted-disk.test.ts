/**
 * The manual's LUKS recipe, and a node whose disk is not mounted. The recipe runs with its paths
 * moved to a temporary directory, and with stubs for the programs that would change the machine.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const pathOf = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url))
const read = (path: string): string => readFileSync(path, 'utf8')

const GENERATORS = '/lib/systemd/system-generators'
const STOCK_UNITS = '/lib/systemd/system'
const STUBS = [
  'apt-get',
  'cryptsetup',
  'systemd-cryptenroll',
  'mkfs.ext4',
  'mount',
  'systemctl',
  'reboot',
]
/** Logs its call, and fails if that is call number `$FAILING`. */
const STUB = `#!/bin/sh
echo "\${0##*/} $*" >> "$CALLS"
count=0
while read -r _; do count=$((count + 1)); done < "$CALLS"
[ "$1" != luksUUID ] || echo 11111111-2222-3333-4444-555555555555
[ "$count" != "$FAILING" ]
`

describe('an encrypted disk', () => {
  let root: string

  function write(path: string, text: string): string {
    const file = join(root, path)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text, { mode: 0o755 })
    return file
  }

  beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'ringkv-luks-'))))
  afterEach(() => rmSync(root, { recursive: true, force: true }))

  /** Returns the calls of the stubs, and the tables as they would be on a host. */
  function runRecipe({ failing = 0, hasTpm = true } = {}) {
    rmSync(root, { recursive: true })
    const manual = read(pathOf('docs/operations/security.md'))
    const [, recipe] = /## Encrypt the disks\n[^]*?```sh\n([^]*?)```/.exec(manual)!
    for (const name of STUBS) write(`bin/${name}`, STUB)
    write('lib/systemd/systemd-cryptsetup', STUB)
    for (const name of ['ls', 'mkdir', 'sed']) symlinkSync(`/bin/${name}`, join(root, 'bin', name))
    for (const path of ['etc/crypttab', 'etc/fstab', 'etc/sysctl.d/empty']) write(path, '')
    if (hasTpm) write('dev/tpmrm0', '')
    const env = {
      PATH: join(root, 'bin'),
      DISK: write('dev/disk', ''),
      CALLS: write('calls', ''),
      FAILING: String(failing),
    }
    const moved = recipe!.replace(/(?<=[ '">])\/(?=\w)/g, `${root}/`)
    const { status } = spawnSync('/bin/sh', ['-c', moved], { env, cwd: root })
    const text = (path: string): string => read(join(root, path)).replaceAll(root, '')
    const calls = text('calls').split('\n').slice(0, -1)
    return { status, calls, crypttab: text('etc/crypttab'), fstab: text('etc/fstab') }
  }

  it('is formatted only with a TPM and its libraries', () => {
    const { status, calls } = runRecipe()
    assert.deepEqual([status, calls.at(-1)], [0, 'reboot '])
    assert.match(calls[0]!, /^apt-get install .*tpm2-tools/)
    assert.deepEqual(runRecipe({ hasTpm: false }).calls, [])
  })

  it('is not followed by a reboot or any other step once a step has failed', () => {
    const { length } = runRecipe().calls
    for (let failing = 1; failing < length; failing++) {
      const { status, calls } = runRecipe({ failing })
      assert.deepEqual([status, calls.length], [1, failing])
    }
  })

  it('delays nothing in the boot, and asks for no passphrase there', function () {
    const { crypttab, fstab } = runRecipe()
    const out = join(root, 'units')
    mkdirSync(out)
    const env = {
      SYSTEMD_CRYPTTAB: write('crypttab', crypttab),
      SYSTEMD_FSTAB: write('fstab', fstab),
      SYSTEMD_PROC_CMDLINE: '',
      SYSTEMD_LOG_TARGET: 'console',
    }
    for (const name of ['cryptsetup', 'fstab']) {
      const generator = `${GENERATORS}/systemd-${name}-generator`
      if (!existsSync(generator)) this.skip()
      assert.equal(spawnSync(generator, [out, out, out], { env }).status, 0)
    }
    const required = readdirSync(out).filter((name) => name.endsWith('.target.requires'))
    assert.deepEqual(required, [])
    const unlock = 'systemd-cryptsetup@ringkv.service'
    for (const unit of [unlock, 'mnt-ringkv.mount', 'var-log-ringkv.mount']) {
      assert.doesNotMatch(read(join(out, unit)), /^Before=.*(cryptsetup|local-fs)\.target/m)
    }
    assert.match(read(join(out, unlock)), /headless=true/)
    // Even with nofail, a unit of the boot waits for a mount that it names, as the journal's does.
    const awaited = readdirSync(STOCK_UNITS, { withFileTypes: true })
      .filter((entry) => entry.isFile())
      .flatMap(({ name }) => read(join(STOCK_UNITS, name)).match(/^RequiresMountsFor=.*/gm) ?? [])
      .flatMap((line) => line.split(/[= ]/).slice(1))
    assert(awaited.includes('/var/log/journal'))
    for (const line of fstab.trim().split('\n')) {
      const target = line.split(' ')[1]!
      assert(!awaited.some((path) => `${path}/`.startsWith(`${target}/`)), target)
    }
  })

  describe('that is not mounted', () => {
    /** Runs the check of the node's unit, for data that was on `mount` when it was configured. */
    function check(data: string, mount: string | undefined) {
      const unit = read(pathOf('deploy/host/ringkv@.service'))
      const [, script] = /^ExecStartPre=\+\/opt\/ringkv\/current\/(\S+) \/etc\/ringkv\/%i$/m.exec(
        unit,
      )!
      write('7400.yaml', `listen: a:7400\ndata: ${join(root, data)}\n`)
      if (mount !== undefined) write('7400.mount', mount)
      return spawnSync(pathOf(script!), [join(root, '7400')], { encoding: 'utf8' })
    }

    it('keeps the node from starting, also if a link leads there', () => {
      mkdirSync(join(root, 'disk'))
      symlinkSync(join(root, 'disk'), join(root, 'link'))
      for (const data of ['disk', 'disk/7400', 'link/7400']) {
        const { status, stderr } = check(data, join(root, 'disk'))
        assert.equal(status, 1)
        assert.match(stderr, /^kvd: \S+\/disk is not mounted; mount it/)
      }
    })

    it('is not suspected for a new node, or for data that was moved', () => {
      assert.equal(check('new', undefined).status, 0)
      const mount = spawnSync('stat', ['-c', '%m', root], { encoding: 'utf8' }).stdout.trim()
      assert.equal(check('new', mount).status, 0)
      write('disk/node.json', '{}')
      assert.equal(check('disk', join(root, 'disk')).status, 0)
    })
  })
})
