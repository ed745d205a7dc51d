/** The message of `OUTCOME_UNKNOWN` for the user of a command. */

/** Drops the advice meant for SDK users, and states once that the write may have been applied. */
export function unknownOutcomeText(message: string): string {
  const cause = message.split('; the operation')[0]!.replace(': resolve its operation id', '')
  const isStated = /may (still take effect|have (been applied|taken effect|committed))/.test(cause)
  return isStated ? cause : `${cause}; it may or may not have been applied`
}
