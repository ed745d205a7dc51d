/** `kvctl role`: RBAC roles and their permissions. */
import type { KvctlCommand } from '../common/command.ts'
import { printable, quoted } from '../../../base/printable.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { CliError, EXIT_NOT_FOUND, usageError } from '../../../base/exit.ts'
import { bytesOfName } from '../../../syntax/key-names.ts'
import { printRole, ROLES } from '../layouts/user.ts'
import type { GlobalOptions } from '../common/session.ts'
import { addView } from '../output/view.ts'

interface PrefixFlags {
  readonly prefix?: string
}

const ON_KEYS = ['read', 'write', 'admin']
const ON_CLUSTER = ['operate', 'security', 'observe', 'backup', 'restore']

const PERMISSIONS_HELP = `
Permissions on keys apply to --keyspace ('*' for all keyspaces), optionally limited by --prefix:
  read       read and watch keys, including their history and conflicts
  write      put and delete; increments and list edits also need read, as they return the value
  admin      create, alter and drop the keyspace, and protect its history from garbage collection
Permissions on the cluster:
  observe    view status and listings
  operate    manage nodes, shards and settings
  backup     take backups, which contain all keys and password hashes
  restore    restore keyspaces from a backup, and replace existing ones
  security   manage users and roles; this allows granting oneself any other permission`

export function addRoleCommands(program: KvctlCommand): void {
  const role = program
    .command('role')
    .description('manage the roles of a secure cluster (named sets of permissions)')
  const list = role
    .command('list')
    .description('list the roles')
    .epilog('\nExample:\n  kvctl role list')
  addView(list, async (session) => {
    const rows = await session.admin().list('roles')
    return { print: (output) => output.list({ ...ROLES, rows }) }
  })
  const show = role
    .command('show <role>')
    .description('show the permissions and users of a role (exit code 3 if not found)')
    .epilog('\nExample:\n  kvctl role show readers')
  addView(show, async (session, name) => {
    const found = (await session.admin().list('roles')).find((each) => each.name === name)
    if (found === undefined) throw new CliError(EXIT_NOT_FOUND, `role "${name}" not found`)
    return { print: (output) => printRole(output, found) }
  })
  role
    .command('add <role>')
    .description('create a role without permissions')
    .epilog('\nExample:\n  kvctl role add readers')
    .run(async (session, name: string) => {
      printRole(session.output, await session.admin().call('AddRole', { name }))
    })
  role
    .command('drop <role>')
    .description('drop a role and remove it from all users')
    .epilog('\nExample:\n  kvctl role drop readers')
    .run(async (session, name: string) => {
      await session.admin().call('DropRole', { name })
      session.output.line(session.output.format === 'name' ? name : `OK dropped ${name}`)
    })
  addPermissionChange(role, 'grant', 'grant permissions to a role')
  addPermissionChange(
    role,
    'revoke',
    'revoke permissions from a role; specify them exactly as they were granted',
  )
}

function addPermissionChange(
  role: KvctlCommand,
  change: 'grant' | 'revoke',
  description: string,
): void {
  role
    .command(change)
    .argument('<role>')
    .argument('<rights...>')
    .description(description)
    .option('--prefix <prefix>', 'limit the permissions to keys with this prefix')
    .epilog(
      `${PERMISSIONS_HELP}

Examples:
  kvctl role ${change} readers read --keyspace users --prefix eu:
  kvctl role ${change} operators operate observe`,
    )
    .run(async (session, name: string, names: string[], flags: PrefixFlags, self: KvctlCommand) => {
      const { keyspace } = self.optsWithGlobals<GlobalOptions>()
      const permissions = names.map((permission) => permissionOf(permission, keyspace, flags))
      const changed = await session.admin().call('ChangeRole', { name, [change]: permissions })
      printRole(session.output, changed)
      for (const warning of changed.warnings) {
        process.stderr.write(`warning: ${printable(warning)}\n`)
      }
    })
}

function permissionOf(
  name: string,
  keyspace: string | undefined,
  { prefix }: PrefixFlags,
): wire.Right.$Properties {
  if (![...ON_KEYS, ...ON_CLUSTER].includes(name)) {
    const known = [...ON_KEYS, ...ON_CLUSTER].join(', ')
    throw usageError(`unknown permission ${quoted(name)}; expected one of ${known}`)
  }
  if (ON_KEYS.includes(name)) {
    return { name, keyspace: keyspace ?? 'default', prefix: bytesOfName(prefix ?? '') }
  }
  if (keyspace === undefined && prefix === undefined) return { name }
  throw usageError(`"${name}" is a cluster permission; omit --keyspace and --prefix`)
}
