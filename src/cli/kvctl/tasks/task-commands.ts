/** `kvctl task` and `kvctl events`: long-running administrative tasks and the event history. */
import type { KvctlCommand } from '../common/command.ts'
import type { CliSession } from '../common/session.ts'
import { balancingForHint } from '../common/balancing.ts'
import { EVENTS, isPlan, TASKS, WAITING, type Task } from '../layouts/task.ts'
import { taskNamed, waitForTasks } from './task-wait.ts'
import { parseCount } from '../../../syntax/units.ts'
import { addView } from '../output/view.ts'

const BALANCING_HINT =
  'automatic balancing takes over, and may split shards and move replicas; to stop it, run "kvctl rebalance --pause"'

export function addTaskCommands(program: KvctlCommand): void {
  const task = program
    .command('task')
    .description('inspect and cancel long-running tasks, such as drains and rebalances')
  addTaskList(task)
  addTaskShow(task)
  addTaskWait(task)
  addTaskCancel(task)
}

export function addEventsCommand(program: KvctlCommand): void {
  const events = program
    .command('events')
    .description('list recent changes that placement made; elections are in the logs').epilog(`
Lists the last few hundred finished tasks and placement operators (the multi-step changes of one
shard), oldest first. Examples:
  kvctl events
  kvctl events -o json`)
  addView(events, async (session) => {
    const rows = await session.admin().list('events')
    return { print: (output) => output.list({ ...EVENTS, rows }) }
  })
}

function addTaskList(task: KvctlCommand): void {
  const list = task.command('list').description('list running and recently finished tasks').epilog(`
Examples:
  kvctl task list --watch
  kvctl task list -o wide       include the requester and times`)
  addView(list, async (session) => {
    const rows = await session.admin().list('tasks')
    return { print: (output) => output.list({ ...TASKS, rows }) }
  })
}

function addTaskShow(task: KvctlCommand): void {
  const show = task
    .command('show <task>')
    .description('show a task and what it is waiting for (exit code 3 if not found)').epilog(`
Example:
  kvctl task show 3 --watch`)
  addView(show, async (session, argument) => {
    const found = await taskNamed(session, parseCount(argument, 'the task id'))
    const waiting = { ...WAITING, rows: found.waiting ?? [], field: 'waiting' }
    return { print: (output) => output.show(TASKS, found, waiting) }
  })
}

function addTaskWait(task: KvctlCommand): void {
  task
    .command('wait <task>')
    .description('wait until a task is done (exit code 1 if it failed or was cancelled)')
    .epilog(
      `
Ctrl-C stops waiting but does not cancel the task. Example:
  kvctl task wait 3`,
    )
    .run(async (session, id: string) => {
      const ended = (await waitForTasks(session, [parseCount(id, 'the task id')]))[0]!
      const { output } = session
      if (output.structured) output.data(TASKS.data(ended))
      else if (output.format === 'name') output.line(TASKS.name(ended))
      else output.line(`${output.paint('green', 'OK')} task ${id} is done`)
    })
}

function addTaskCancel(task: KvctlCommand): void {
  task
    .command('cancel <task>')
    .description('cancel a task; completed moves are not undone')
    .epilog(
      `
A replica move that is about to complete is not interrupted. Example:
  kvctl task cancel 3

Cancelling a change of the replication factor restores the previous factor, so replicas that the
task has added are removed again.`,
    )
    .run(async (session, id: string) => {
      const request = { id: parseCount(id, 'the task id'), by: session.caller }
      const ended = await session.admin().call('CancelTask', request)
      const { output } = session
      if (output.structured) output.data(TASKS.data(ended))
      else if (output.format === 'name') output.line(TASKS.name(ended))
      else {
        output.line(`task ${id} is ${ended.state}`)
        if (await isLeftToBalancing(session, ended))
          output.line(output.hints.within(BALANCING_HINT))
      }
    })
}

/** Whether the task has kept automatic balancing from a cluster that is now uneven. */
async function isLeftToBalancing(session: CliSession, task: Task): Promise<boolean> {
  if (task.state !== 'cancelled' || (task.kind !== 'replace' && !isPlan(task))) return false
  return (await balancingForHint(session)) === 'on'
}
