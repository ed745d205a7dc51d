/** Reads query parameters. Each function throws `INVALID_ARGUMENT` for a missing or bad one. */
import { invalid } from '../../../base/errors.ts'

export function textParameter(query: URLSearchParams, name: string): string {
  const text = query.get(name)
  if (text === null) throw invalid(`the parameter ${name} is missing`)
  return text
}

export function integerParameter(
  query: URLSearchParams,
  name: string,
  min: number,
  max: number,
): number {
  const text = textParameter(query, name)
  const value = /^\d{1,16}$/.test(text) ? Number(text) : NaN
  if (value >= min && value <= max) return value
  throw invalid(`${name} must be an integer from ${min} to ${max}`)
}
