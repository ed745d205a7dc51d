/** Fuzz targets for the responses that nodes send to clients, and for index definitions. */
import { decodePartitionRule } from '../../../src/client/dispatch/routes.ts'
import { decodeClock } from '../../../src/client/wire/clocks.ts'
import { decodeConflict, decodeField, decodeLogged } from '../../../src/client/wire/conflicts.ts'
import {
  decodeKeyedRow,
  decodeOutcome,
  decodeRow,
  decodeWritten,
} from '../../../src/client/wire/entries.ts'
import { decodeElements, decodeListPart } from '../../../src/client/api/writes/lists.ts'
import { decodeError } from '../../../src/client/wire/errors.ts'
import { decodeValue } from '../../../src/client/wire/values.ts'
import {
  decodeCollection,
  decodeIndex,
  decodeIndexInfo,
} from '../../../src/net/wire/index-definitions.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import type { Target } from '../target.ts'
import { message } from './message.ts'

export const RESPONSE_TARGETS: readonly Target[] = [
  message('PartitionRule', wire.PartitionRule, [decodePartitionRule], decodePartitionRule),
  message('Conflict', wire.Conflict, [decodeConflict, decodeField], decodeConflict),
  message('LoggedConflict', wire.LoggedConflict, [decodeLogged], decodeLogged),
  message('VectorClock', wire.VectorClock, [decodeClock], decodeClock),
  message('Row', wire.Row, [decodeRow, decodeKeyedRow, decodeValue], (row) => [
    decodeRow(row),
    decodeKeyedRow(row),
  ]),
  message('WriteResponse', wire.WriteResponse, [decodeWritten, decodeOutcome], decodeWritten),
  message(
    'ListRangeResponse',
    wire.ListRangeResponse,
    [decodeListPart, decodeElements],
    decodeListPart,
  ),
  message(
    'CollectionInfo',
    wire.CollectionInfo,
    [decodeCollection, decodeIndexInfo],
    decodeCollection,
  ),
  message('IndexDefinition', wire.IndexDefinition, [decodeIndex], decodeIndex),
  message('Error', wire.Error, [decodeError], decodeError),
]
