/**
 * How deploy/host/backup.sh prepares a directory, in a mount namespace without systemd. To simulate
 * root_squash, root loses the capabilities that override file permissions.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { hostScript } from '../../src/deploy/remote/script.ts'

const SQUASHED =
  'setpriv --inh-caps=-all --bounding-set=-chown,-dac_override,-dac_read_search,-fowner'
const HOST = `
  for directory in /etc /opt /mnt; do mount -t tmpfs -o mode=755 none $directory; done
  mkdir -p /opt/ringkv/current /opt/bin /mnt/share
  printf 'root:x:0:0:::\\nringkv-backup:x:900:901:::\\n' >/etc/passwd
  ln -s /bin/true /opt/bin/systemctl
  PATH=/opt/bin:$PATH
  cd /mnt/share
  chown 5:5 .`

/** Returns the script's errors, the sandbox's writable path, and the owner of each file. */
function install(prepare: string, wrapper = SQUASHED): string {
  const files = { UNIT: 'unit', SETTINGS: '{}', ENDPOINTS: 'endpoints' }
  const variables = { ...files, CLUSTER: 'c', ACTION: 'install', DIRECTORY: '/mnt/share/prod' }
  const commands = `${HOST}
    ${prepare}
    cd /
    ${wrapper} sh 2>&1 && grep Paths /etc/systemd/system/*.d/repository.conf
    find /mnt/share -mindepth 1 -printf '%P %U\\n'`
  const { status, stdout, stderr } = spawnSync('unshare', ['--mount', 'sh', '-ec', commands], {
    input: hostScript({ name: 'backup', variables }),
    encoding: 'utf8',
  })
  assert.equal(status, 0, stderr)
  return stdout.trim()
}

describe("the backup service's directory", () => {
  const SANDBOX = 'ReadWritePaths=/mnt/share/prod'
  const REPOSITORY = 'mkdir -m 777 prod; (umask 077; touch prod/repository.json); chown -R 5 prod'
  before(function () {
    if (spawnSync('unshare', ['--mount', 'true']).status !== 0) this.skip()
  })

  it('is created or handed over on a local disk', () => {
    assert.equal(install('', ''), `${SANDBOX}\nprod 900`)
    assert.equal(install(REPOSITORY, ''), `${SANDBOX}\nprod 900\nprod/repository.json 900`)
  })

  it("is created by the service's user under root_squash", () => {
    assert.equal(install('chmod 1777 .'), `${SANDBOX}\nprod 900`)
    assert.equal(install('chown 900 .; chmod 700 .'), 'ReadWritePaths=/mnt/share\nprod 900')
  })

  it('keeps another owner under root_squash if the service can write to it', () => {
    assert.equal(install('mkdir -m 770 prod; chown 5:901 prod'), `${SANDBOX}\nprod 5`)
  })

  it('is refused with the ids that need access, and nothing is left behind', () => {
    assert.match(install(''), /root_squash.*uid 900 and gid 901$/)
    assert.match(install('chown 0 .'), /root_squash.*uid 900 and gid 901$/)
    assert.match(install(REPOSITORY), /root_squash/)
  })

  it('is refused if it has other files that root cannot see', () => {
    assert.match(install('mkdir -m 770 prod; touch prod/a; chown 5:901 prod'), /is not empty/)
  })
})
