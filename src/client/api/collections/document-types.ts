/** Types that the compiler derives from the type of a document. They have no effect at run time. */
import type { FieldType } from '../../../model/collections.ts'
import type { TypedField } from '../admin/collections.ts'
import type { MergeRule } from '../options/options.ts'
import type { IndexValue, QueryFilter } from '../reads/query.ts'
import type { DateInput } from '../../wire/times.ts'

type Escaped<Name> = Replaced<Replaced<`${Name & (string | number)}`, '~', '~0'>, '/', '~1'>

type Replaced<
  Text extends string,
  From extends string,
  To extends string,
> = Text extends `${infer Head}${From}${infer Rest}`
  ? `${Head}${To}${Replaced<Rest, From, To>}`
  : Text

/** Stored as a scalar. */
type JsonLeaf = string | number | bigint | boolean | null | undefined | { toJSON(): unknown }

/** `Element` is the steps into an array, and `Member` the extra steps into an object. */
type FieldSteps<
  T,
  Element extends string,
  Member extends string,
  Depth extends unknown[],
> = unknown extends T
  ? `/${string}`
  : T extends JsonLeaf
    ? never
    : // Bounds the work for a recursive type.
      Depth['length'] extends 5
      ? `/${string}`
      : T extends readonly (infer Item)[]
        ? `/${Element}${'' | FieldSteps<Item, Element, Member, [...Depth, 0]>}`
        : string extends keyof T
          ? `/${string}`
          : {
              [
                Name in keyof T
              ]-?: `/${Escaped<Name> | Member}${'' | FieldSteps<T[Name], Element, Member, [...Depth, 0]>}`
            }[keyof T]

/**
 * The JSON Pointers of the fields of `T`, in which `*` is any member or element. Only the first
 * five steps are checked, and none below a `Record<string, …>`.
 */
export type FieldOf<T> = string extends keyof T ? string : FieldSteps<T, '*' | `${number}`, '*', []>

/** The JSON Pointers that a patch of a `T` may use. */
export type PathOf<T> = string extends keyof T
  ? string
  : '' | FieldSteps<T, '-' | `${number}`, never, []>

/** The indexes of a collection of `T`, by name, if no field has a type. */
export type IndexesOf<T> = Readonly<Record<string, readonly FieldOf<T>[]>>

/** The indexes of a collection of `T`, by name. A field may have a type that suits its values. */
export type TypedIndexesOf<T> = Readonly<
  Record<string, readonly (FieldOf<T> | TypedFieldOf<T, FieldOf<T>>)[]>
>

/** A field of `T` with a type that suits its values. */
type TypedFieldOf<T, Path> = Path extends string
  ? TypedField<Path, ValueAt<T, Path> extends null ? FieldType : TypesFor<ValueAt<T, Path>>>
  : never

/** An object may have a `toJSON`, and so suits any type. */
type TypesFor<Value> = Value extends string | DateInput
  ? 'string' | 'time'
  : Value extends number | bigint
    ? 'number'
    : Value extends boolean
      ? 'boolean'
      : Value extends null
        ? never
        : FieldType

/** Merge rules for the fields of `T`. */
export type MergeRulesOf<T> = { readonly [Field in FieldOf<T> | '']?: MergeRule }

/** A `PatchOperation` whose paths exist in `T`. */
export type PatchOperationOf<T> =
  | {
      readonly op: 'add' | 'replace' | 'test' | 'include' | 'exclude'
      readonly path: PathOf<T>
      readonly value: unknown
    }
  | { readonly op: 'remove'; readonly path: PathOf<T> }
  | { readonly op: 'move' | 'copy'; readonly from: PathOf<T>; readonly path: PathOf<T> }
  | { readonly op: 'increment'; readonly path: PathOf<T>; readonly value: number | bigint }

/** A JSON Merge Patch of a `T`. `null` removes a member, so only an optional one accepts it. */
export type ChangesOf<T> = T extends JsonLeaf | readonly unknown[]
  ? T
  : T extends object
    ? {
        readonly [Name in keyof T]?:
          | ChangesOf<T[Name]>
          | undefined
          | (string extends Name ? null : undefined extends T[Name] ? null : never)
      }
    : T

type Child<T, Step> = T extends readonly (infer Item)[]
  ? Item
  : T extends JsonLeaf
    ? null
    : Step extends '*'
      ? T[keyof T]
      : Step extends keyof T
        ? T[Step]
        : Step extends `${string}~${string}` | `${number}`
          ? unknown
          : null

type ValueAt<T, Field> = unknown extends T
  ? IndexValue
  : Field extends `/${infer Step}/${infer Rest}`
    ? ValueAt<Child<T, Step>, `/${Rest}`>
    : Field extends `/${infer Step}`
      ? ValueAt<Child<T, Step>, ''>
      : T extends undefined
        ? null
        : T extends Date
          ? DateInput
          : T

/** Values for the leading fields of an index. Without a tuple of fields, they are not checked. */
export type EqualsOf<T, Fields extends readonly unknown[]> = Fields extends readonly [
  infer First,
  ...infer Rest,
]
  ? readonly [] | readonly [ValueAt<T, First>, ...EqualsOf<T, Rest>]
  : Fields extends readonly []
    ? readonly []
    : readonly IndexValue[]

/** What a bound of a range may be, by the type of its field. */
interface BoundByType {
  /** Compared by code point. */
  string: string
  /** Compared numerically. */
  number: number | bigint
  /** `false` sorts first. */
  boolean: boolean
  /** A string must be ISO 8601. */
  time: DateInput | string
}

/** The options that form a range. */
type RangeName = Exclude<keyof QueryFilter, 'equals'>

/** The range that a field accepts. */
type RangeOn<Field> = Field extends TypedField
  ? { readonly [Name in 'gt' | 'gte' | 'lt' | 'lte']?: BoundByType[Field['type']] | undefined } & {
      readonly startsWith?: ('string' extends Field['type'] ? string : never) | undefined
    }
  : Pick<QueryFilter, RangeName>

/** The values that `equals` accepts for a field. */
type EqualTo<T, Field> = Field extends TypedField
  ? | (ValueAt<T, Field['path']> & (BoundByType[Field['type']] | null))
    | ('time' extends Field['type'] ? BoundByType['time'] : never)
  : ValueAt<T, Field>

/** The filters of an index: for each number of values in `equals`, a range on the next field. */
export type FilterOf<T, Fields, Equals extends unknown[] = []> = Fields extends readonly [
  infer Next,
  ...infer Rest,
]
  ? | ((Equals extends []
        ? { readonly equals?: readonly [] | undefined }
        : { readonly equals: Readonly<Equals> }) &
        RangeOn<Next>)
    | FilterOf<T, Rest, [...Equals, EqualTo<T, Next>]>
  : Fields extends readonly []
    ? { readonly equals: Readonly<Equals> } & { readonly [Name in RangeName]?: undefined }
    : QueryFilter
