/** `kvctl user` and `kvctl whoami`: RBAC users, their passwords and their roles. */
import type { KvctlCommand } from '../common/command.ts'
import { CliError, EXIT_NOT_FOUND, usageError } from '../../../base/exit.ts'
import { printCaller, printUser, USERS } from '../layouts/user.ts'
import { readChangedPassword, readNewPassword } from './password.ts'
import { addView } from '../output/view.ts'

interface AddFlags {
  readonly role: readonly string[]
  readonly password?: boolean
}

interface PasswordFlags {
  readonly none?: boolean
}

const collect = (value: string, before: readonly string[]): readonly string[] => [...before, value]

export function addUserCommands(program: KvctlCommand): void {
  const user = program
    .command('user')
    .description('manage the users of a secure cluster and their roles')
  addList(user)
  addShow(user)
  addAdd(user)
  addDrop(user)
  addPasswd(user)
  addRoleChange(user, 'grant', 'grant roles to a user', 'kvctl user grant ada readers')
  addRoleChange(user, 'revoke', 'revoke roles from a user', 'kvctl user revoke ada readers')
}

export function addWhoAmICommand(program: KvctlCommand): void {
  const whoami = program.command('whoami').description('show your user name, roles and permissions')
    .epilog(`
You are authenticated by $RINGKV_USER and $RINGKV_PASSWORD, by $RINGKV_TOKEN, or otherwise by your
client certificate.

Example:
  kvctl whoami`)
  addView(whoami, async (session) => {
    const caller = await session.admin().call('WhoAmI')
    return { print: (output) => printCaller(output, caller) }
  })
}

function addList(user: KvctlCommand): void {
  const list = user
    .command('list')
    .description('list the users')
    .epilog('\nExample:\n  kvctl user list -o json')
  addView(list, async (session) => {
    const rows = await session.admin().list('users')
    return { print: (output) => output.list({ ...USERS, rows }) }
  })
}

function addShow(user: KvctlCommand): void {
  const show = user
    .command('show <user>')
    .description('show the roles and authentication methods of a user (exit code 3 if not found)')
    .epilog('\nExample:\n  kvctl user show ada')
  addView(show, async (session, name) => {
    const found = (await session.admin().list('users')).find((each) => each.name === name)
    if (found === undefined) throw new CliError(EXIT_NOT_FOUND, `user "${name}" not found`)
    return { print: (output) => printUser(output, found) }
  })
}

function addAdd(user: KvctlCommand): void {
  user
    .command('add <user>')
    .description('create a user')
    .option('--role <role>', 'role to grant (repeatable)', collect, [])
    .option('--password', 'prompt for a password, or read it from the first line of piped input')
    .epilog(
      `
A user without a password authenticates with a certificate; see "kvctl cert create-client".

Examples:
  kvctl user add ada --role readers
  kvctl user add report --role readers --password < secret.txt`,
    )
    .run(async (session, name: string, flags: AddFlags) => {
      const password = flags.password === true ? await readNewPassword(name) : ''
      const added = await session
        .admin()
        .call('AddUser', { name, roles: [...flags.role], password })
      printUser(session.output, added)
    })
}

function addDrop(user: KvctlCommand): void {
  user
    .command('drop <user>')
    .description('drop a user, who loses access within seconds')
    .epilog(
      `
The last user with the role root cannot be dropped. A later user of the same name needs a
certificate that is issued after the drop.

Example:
  kvctl user drop ada`,
    )
    .run(async (session, name: string) => {
      await session.admin().call('DropUser', { name })
      session.output.line(session.output.format === 'name' ? name : `OK dropped ${name}`)
    })
}

function addPasswd(user: KvctlCommand): void {
  user
    .command('passwd [user]')
    .description("change your own password, or set another user's password")
    .option('--none', "remove the user's password, leaving only certificate authentication")
    .epilog(
      `
Without a user name, prompts for your current and new password, or reads them as two lines of
piped input. Previously issued tokens become invalid. With a user name, the command requires the
"security" permission.

Examples:
  kvctl user passwd
  kvctl user passwd ada
  kvctl user passwd report < secret.txt
  kvctl user passwd ada --none`,
    )
    .run(async (session, name: string | undefined, flags: PasswordFlags) => {
      const admin = session.admin()
      if (name === undefined) {
        if (flags.none === true) throw usageError('--none requires a user name')
        const { user } = await admin.call('WhoAmI')
        if (user === '') throw usageError('this cluster is insecure and has no passwords')
        const { old, password } = await readChangedPassword(user)
        printUser(
          session.output,
          await admin.call('SetPassword', { name: user, password, oldPassword: old }),
        )
        return
      }
      const password = flags.none === true ? '' : await readNewPassword(name)
      printUser(session.output, await admin.call('SetPassword', { name, password }))
    })
}

function addRoleChange(
  user: KvctlCommand,
  change: 'grant' | 'revoke',
  description: string,
  example: string,
): void {
  user
    .command(`${change} <user> <roles...>`)
    .description(description)
    .epilog(`\nExample:\n  ${example}`)
    .run(async (session, name: string, roles: string[]) => {
      printUser(session.output, await session.admin().call('ChangeUser', { name, [change]: roles }))
    })
}
