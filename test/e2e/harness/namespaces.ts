/**
 * Gives each node its own network namespace, connected by a veth pair to a bridge on which this
 * process also has an address. A link that is taken down drops packets silently, like a real
 * partition: no connection is reset. Addresses are in the loopback range, because nodes serve
 * plaintext only there; `route_localnet` makes them routable.
 *
 * The kernel keeps namespaces after their creator is killed. Their names contain its process id, so
 * the next process that creates namespaces removes the orphans.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'

/** Subnets are allocated upward from 127.FIRST_SUBNET.0. */
const FIRST_SUBNET = 100
const SUBNETS = 100

let networks = 0

/** Whether this process can create network namespaces, which needs Linux, root and `ip`. */
export function namespacesAllowed(): boolean {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return false
  const name = `rkt${process.pid}`
  try {
    ip('netns', 'add', name)
    ip('netns', 'exec', name, 'sh', '-c', 'echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet')
    return true
  } catch {
    return false
  } finally {
    quietly('netns', 'del', name)
  }
}

export class Namespaces {
  /** The prefix of all device and namespace names. Linux limits device names to 15 characters. */
  private readonly name = `rk${process.pid}${String.fromCharCode(97 + (networks++ % 26))}`
  private readonly subnet: string

  constructor(count: number) {
    removeOrphans()
    process.on('exit', this.remove)
    try {
      ip('link', 'add', this.name, 'type', 'bridge')
      ip('link', 'set', this.name, 'up')
      writeFileSync(`/proc/sys/net/ipv4/conf/${this.name}/route_localnet`, '1')
      this.subnet = this.claimSubnet()
      ip('addr', 'add', `${this.subnet}.254/24`, 'dev', this.name)
      for (let id = 1; id <= count; id++) this.connectNode(id)
    } catch (error) {
      this.remove()
      throw error
    }
  }

  addressOf(id: number): string {
    return `${this.subnet}.${id}`
  }

  /** A command prefix that execs a program in the node's namespace, so that signals reach it. */
  enter(id: number): readonly string[] {
    return ['ip', 'netns', 'exec', this.namespace(id)]
  }

  /** Drops all traffic to and from the node until `reconnect`. */
  isolate(id: number): void {
    ip('link', 'set', this.namespace(id), 'down')
  }

  reconnect(id: number): void {
    ip('link', 'set', this.namespace(id), 'up')
  }

  readonly remove = (): void => {
    process.off('exit', this.remove)
    removeAll((name) => name === this.name)
  }

  /**
   * Claims the first free subnet. The kernel rejects a duplicate route, which makes this atomic.
   */
  private claimSubnet(): string {
    for (let number = FIRST_SUBNET; ; number++) {
      const subnet = `127.${number}.0`
      try {
        ip('route', 'add', `${subnet}.0/24`, 'dev', this.name, 'table', 'local')
        return subnet
      } catch (error) {
        const isTaken = String((error as { stderr?: Buffer }).stderr).includes('File exists')
        if (!isTaken || number === FIRST_SUBNET + SUBNETS - 1) throw error
      }
    }
  }

  private connectNode(id: number): void {
    const namespace = this.namespace(id)
    ip('netns', 'add', namespace)
    ip('link', 'add', namespace, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', namespace)
    ip('link', 'set', namespace, 'master', this.name, 'up')
    ip('-n', namespace, 'addr', 'add', `${this.addressOf(id)}/24`, 'dev', 'eth0')
    ip('-n', namespace, 'link', 'set', 'eth0', 'up')
    ip('-n', namespace, 'link', 'set', 'lo', 'up')
    const enableRouting = 'echo 1 > /proc/sys/net/ipv4/conf/eth0/route_localnet'
    ip('netns', 'exec', namespace, 'sh', '-c', enableRouting)
    ip('-n', namespace, 'route', 'add', `${this.subnet}.0/24`, 'dev', 'eth0', 'table', 'local')
  }

  /** The name of the node's namespace, and of the bridge's end of its veth pair. */
  private namespace(id: number): string {
    return `${this.name}-${id}`
  }
}

/** Removes the networks of processes that have exited. */
function removeOrphans(): void {
  removeAll((name) => !existsSync(`/proc/${/\d+/.exec(name)![0]}`))
}

/** Removes the bridges, links and namespaces of the networks whose names match. */
function removeAll(matches: (network: string) => boolean): void {
  for (const object of ['netns', 'link']) {
    const names = read(object, 'list').match(/\brk\d+[a-z](-\d+)?/g) ?? []
    const removed = new Set(names.filter((name) => matches(name.split('-')[0]!)))
    for (const name of removed) quietly(object, 'del', name)
  }
}

function read(...args: readonly string[]): string {
  return execFileSync('ip', args, { encoding: 'utf8' })
}

function ip(...args: readonly string[]): void {
  execFileSync('ip', args, { stdio: ['ignore', 'ignore', 'pipe'] })
}

function quietly(...args: readonly string[]): void {
  try {
    ip(...args)
  } catch {
    // It did not exist.
  }
}
