/** The rows of the table. Their amounts of work take about a second on two cores. */
import { shown } from '../../lib/report.ts'
import { Data } from './data.ts'
import type { Operation, Store, Turn } from './store.ts'
import * as turns from './turns.ts'

export interface Row {
  readonly name: string
  readonly input: string
  readonly unit: 'call' | 'key'
  /** The units in one turn. */
  readonly units: number
  /** What must be loaded first. */
  readonly data?: Data
  readonly writes?: boolean
  /** The ratio to etcd's rate to work toward. */
  readonly aim?: number
  /** Returns undefined if the store has no counterpart. */
  readonly prepare: (store: Store) => Promise<Turn> | Turn | undefined
}

const FEW = new Data('few:', 100, 256)
const SMALL = new Data('small:', 10_000, 256)
const MANY = new Data('many:', 100_000, 256)
export const LARGE = new Data('large:', 32, 1_000_000)
const FILES = [new Data('row:', 1000, 256), new Data('row:', 50_000, 256)]
const COMMANDS = 4

export function titleOf({ name, input }: Row): string {
  return `${name}, ${input}`
}

function valueText(data: Data): string {
  return data === LARGE ? '1 MB' : `${data.valueBytes} bytes`
}

function keysText({ keys }: Data): string {
  return `${shown(keys)} keys`
}

/** A row whose unit is a call with one value. */
function ofValue(name: string, data: Data, count: number, turn: (store: Store) => Turn): Row {
  return { name, input: valueText(data), unit: 'call', units: count, data, prepare: turn }
}

/** A row whose unit is a key, and whose turn goes through all keys `count` times. */
function ofKeys(name: string, data: Data, count: number, prepare: Row['prepare']): Row {
  return { name, input: keysText(data), unit: 'key', units: count * data.keys, prepare }
}

function count(data: Data, times: number): Row {
  const prepare = (store: Store) => () => turns.commandCount(store, data, times)
  return { ...ofKeys('kvctl count', data, times, prepare), data }
}

function bulk(name: string, prepare: (store: Store, data: Data) => Promise<Turn> | Turn): Row[] {
  return FILES.map((data) => ({
    ...ofKeys(name, data, 1, (store) => store.kvctl && prepare(store, data)),
    writes: true,
  }))
}

function pythonScan(data: Data, times: number): Row {
  const prepare = (store: Store) => () => turns.python(store, 'scan', data, times)
  return { ...ofKeys('Python scan', data, times, prepare), data, aim: 1 }
}

function python(operation: Operation, data: Data, calls: number): Row {
  const name = operation === 'get' ? 'Python read' : 'Python put'
  const prepare = (store: Store) => () => turns.python(store, operation, data, calls)
  return { ...ofValue(name, data, calls, prepare), writes: operation === 'put', aim: 1 }
}

/** Gets and puts of both sizes, from a client that costs little. */
function concurrent(protocol: string, turn: typeof turns.grpc): Row[] {
  const loads: [Operation, turns.Calls][] = [
    ['get', { data: SMALL, count: 20_000, inFlight: 64 }],
    ['get', { data: LARGE, count: 256, inFlight: 8 }],
    ['put', { data: SMALL, count: 10_000, inFlight: 64 }],
    ['put', { data: LARGE, count: 48, inFlight: 8 }],
  ]
  return loads.map(([operation, calls]) => {
    const prepare = (store: Store) => () => turn(store, operation, calls)
    const row = ofValue(`${protocol} ${operation}`, calls.data, calls.count, prepare)
    const input = `${row.input}, ${calls.inFlight} in flight`
    return { ...row, input, writes: operation === 'put', aim: 1 }
  })
}

export const ROWS: readonly Row[] = [
  {
    name: 'Node.js',
    input: 'an empty program',
    unit: 'call',
    units: COMMANDS,
    prepare: (store) => store.kvctl && (() => turns.emptyProgram(COMMANDS)),
  },
  ...[FEW, LARGE].map((data) =>
    ofValue('kvctl get', data, COMMANDS, (store) => () => turns.commandGet(store, data, COMMANDS)),
  ),
  count(FEW, COMMANDS),
  count(MANY, 1),
  ...bulk('kvctl load', (store, data) => () => turns.load(store, data)),
  ...bulk('kvctl restore', turns.restoreOf),
  pythonScan(FEW, 300),
  pythonScan(SMALL, 5),
  python('get', SMALL, 2000),
  python('get', LARGE, 96),
  python('put', SMALL, 1000),
  python('put', LARGE, 24),
  ...concurrent('gRPC', turns.grpc),
  ...concurrent('HTTP', turns.http),
]
