/** The options of a handle's methods. */
import { checkObject } from '../options/known-keys.ts'
import type { PutOptions } from '../options/options.ts'
import { checkTransactionOption } from '../options/transaction-option.ts'
import type { QueryFilter } from '../reads/query.ts'
import type { Transaction } from '../transactions/transaction.ts'
import type { EqualsOf, FilterOf, MergeRulesOf } from './document-types.ts'

/** The options of a call, without the keyspace, which is the collection's. */
type WithoutKeyspace<Options> = Omit<Options, 'keyspace'>

/** The options of a put, with merge rules for the fields of `T`. */
export type PutOptionsOf<T> = Omit<PutOptions, 'keyspace' | 'merge'> & {
  readonly merge?: MergeRulesOf<T> | undefined
}

/**
 * The options of a call in a transaction, which has its own timeout, signal and actor. They are a
 * subtype of the call's other options, so that one wrapper can pass on both.
 */
type InTransaction<Options, Refused extends string = never> = WithoutKeyspace<Options> &
  Partial<Record<Refused | 'timeoutMs' | 'signal' | 'actor', undefined>> & {
    /** The call is a step of this transaction. With `undefined`, it runs on its own. */
    readonly tx: Transaction | undefined
  }

/** The options of a call that runs on its own. Only then does a write have a result. */
export type Outside<Options> = WithoutKeyspace<Options> & { readonly tx?: undefined }

/** The options of a call in a transaction, or outside one. */
export type OptionallyInTransaction<Options, Step = Options, Refused extends string = never> =
  | InTransaction<Step, Refused>
  | Outside<Options>

/** The option of a query, count or list that makes it a step of a transaction. */
export interface TransactionOption {
  /**
   * The call sees this transaction's snapshot and its own writes, and the commit validates the
   * result. That needs a `partition` with at most 1,000 keys of the collection, unless the
   * transaction has `consistency: 'snapshot'`. Default: the call runs on its own.
   */
  readonly tx?: Transaction | undefined
}

/** Takes the option `tx` out of the options of a call that can join a transaction. */
export function splitTransaction<Options extends object>(
  options: Options,
): [tx: Transaction | undefined, rest: Options] {
  checkObject('the options of this call', options)
  const { tx, ...rest } = options as { tx?: Transaction | null }
  if (tx !== null) checkTransactionOption(options)
  return [tx ?? undefined, rest as Options]
}

/** The options of a query or count, with `equals` typed by the fields of the index. */
type WithEqualsOf<Options, T, Fields extends readonly unknown[]> = Omit<
  Options,
  'keyspace' | 'equals'
> & {
  readonly equals?: EqualsOf<T, Fields> | undefined
}

/**
 * The options of a query or count, with bounds that fit the types of the index's fields. In a
 * generic wrapper a conditional type does not resolve, whereas a lookup uses the constraint of its
 * key. The number of fields serves a wrapper that is generic in the indexes, and `KindOf` one that
 * is generic in the name of the index.
 */
export type WithFilterOf<Options, T, Fields extends readonly unknown[]> = (Record<
  number,
  WithEqualsOf<Options, T, Fields>
> &
  Record<
    1 | 2 | 3 | 4,
    {
      untyped: WithEqualsOf<Options, T, Fields>
      typed: Omit<Options, 'keyspace' | keyof QueryFilter> & FilterOf<T, Fields>
    }[KindOf<Fields>]
  >)[Fields['length']]

/** Whether any of the fields has a type. */
type KindOf<Fields> = Fields extends readonly string[] ? 'untyped' : 'typed'
