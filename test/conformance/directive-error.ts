/** An error from a script command, which is printed as part of the expected output. */
export class DirectiveError extends Error {
  override readonly name = 'DirectiveError'
}
