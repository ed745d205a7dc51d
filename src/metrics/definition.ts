/** The form of a metric's definition, and its constructors. */
import type { Histogram } from './histogram.ts'
import type { Measurement } from './measures.ts'

/** One series: the value of each of the metric's labels, and its own value. */
export type Series<Value> = readonly [labels: readonly string[], value: Value]

interface Described {
  readonly name: string
  readonly help: string
  readonly labels: readonly string[]
}

export type Definition =
  | (Described & {
      readonly type: 'counter' | 'gauge'
      readonly read: (measurement: Measurement) => readonly Series<number>[]
    })
  | (Described & {
      readonly type: 'histogram'
      /** The number of observed units in one exported unit: 1,000 for milliseconds. */
      readonly divisor: number
      readonly read: (measurement: Measurement) => readonly Series<Histogram>[]
    })

/** Reads the single value of a metric without labels, or all series of one with labels. */
export type Reader<Value> =
  | ((measurement: Measurement) => Value)
  | {
      readonly labels: readonly string[]
      readonly read: (measurement: Measurement) => readonly Series<Value>[]
    }

function seriesOf<Value>(reader: Reader<Value>): Extract<Reader<Value>, { labels: unknown }> {
  return typeof reader === 'function'
    ? { labels: [], read: (measurement) => [[[], reader(measurement)]] }
    : reader
}

export function counter(name: string, help: string, reader: Reader<number>): Definition {
  return { type: 'counter', name, help, ...seriesOf(reader) }
}

export function gauge(name: string, help: string, reader: Reader<number>): Definition {
  return { type: 'gauge', name, help, ...seriesOf(reader) }
}

/** A histogram whose name ends in `_seconds` observes milliseconds. */
export function histogram(name: string, help: string, reader: Reader<Histogram>): Definition {
  const divisor = name.endsWith('_seconds') ? 1000 : 1
  return { type: 'histogram', name, help, divisor, ...seriesOf(reader) }
}

/** A metric with one label, whose values are the keys of a record. */
export function by<Value>(
  label: string,
  read: (measurement: Measurement) => Readonly<Record<string, Value>>,
): Reader<Value> {
  return {
    labels: [label],
    read: (measurement) => Object.entries(read(measurement)).map(([key, value]) => [[key], value]),
  }
}
