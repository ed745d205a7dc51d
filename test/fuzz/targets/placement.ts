/**
 * Fuzz targets for placement's JSON commands and state. Applying them must never fail the state
 * machine.
 */
import {
  decodePlacementRow,
  encodePlacementRow,
} from '../../../src/server/store/placement/placement-row.ts'
import { decodeLoggedCommand } from '../../../src/migrations/formats.ts'
import {
  decodeCommand,
  decodeReply,
  encodeCommand,
  encodeReply,
} from '../../../src/placement/commands/command.ts'
import { decodeDelta, encodeDelta } from '../../../src/placement/map/delta-codec.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import { ClusterView } from '../../../src/placement/map/cluster-view.ts'
import {
  decodeWork,
  encodeWork,
  placementWork,
} from '../../../src/placement/scheduler/placement-work.ts'
import { timestamp } from '../../../src/base/ids.ts'
import {
  anyCommand,
  anyLog,
  machineAfter,
  splitCommand,
  started,
} from '../../placement/sample-commands.ts'
import { samplesOf, type Target } from '../target.ts'

const SPLIT_AT = 1000
const busy = started()
busy.apply(busy.appliedIndex + 1, splitCommand(1, SPLIT_AT))
const snapshot = busy.toSnapshot()

export const PLACEMENT_TARGETS: readonly Target[] = [
  {
    name: 'a command of placement',
    covers: [decodeCommand, decodeLoggedCommand],
    form: 'json',
    sample: samplesOf(anyCommand, encodeCommand),
    decode: (bytes) => {
      const machine = PlacementMachine.fromSnapshot(snapshot)
      machine.apply(machine.appliedIndex + 1, decodeLoggedCommand(bytes))
      // Accepted input must also survive a snapshot, for restarts and for other nodes.
      PlacementMachine.fromSnapshot(machine.toSnapshot())
      new ClusterView().apply(decodeDelta(encodeDelta(machine.view.toDelta())))
    },
  },
  {
    name: 'a reply of placement',
    covers: [decodeReply],
    form: 'json',
    sample: samplesOf(anyCommand, (command) =>
      encodeReply(busy.apply(busy.appliedIndex + 1, command).reply),
    ),
    decode: decodeReply,
  },
  {
    name: 'a snapshot of placement',
    covers: [],
    form: 'json',
    sample: samplesOf(anyLog, (log) => machineAfter(log).toSnapshot()),
    decode: (bytes) => PlacementMachine.fromSnapshot(bytes),
  },
  {
    name: 'a delta of the map',
    covers: [decodeDelta],
    form: 'json',
    sample: samplesOf(anyLog, (log) => encodeDelta(machineAfter(log).view.toDelta())),
    decode: (bytes) => new ClusterView().apply(decodeDelta(bytes)),
  },
  {
    name: 'the work of placement',
    covers: [decodeWork],
    form: 'json',
    sample: () =>
      encodeWork(
        placementWork({
          tasks: busy.tasks(),
          operators: busy.operators(),
          shards: busy.view.shards,
          placement: busy.view.placement,
          bytes: new Map(),
          waiting: [],
          maintenance: [],
          now: timestamp(1),
        }),
      ),
    decode: decodeWork,
  },
  {
    name: 'the row of placement',
    covers: [decodePlacementRow],
    form: 'bytes',
    sample: () => encodePlacementRow({ appliedIndex: 5, appliedTerm: 2, snapshot }),
    decode: decodePlacementRow,
  },
]
