/** The end of the message of a count that has timed out. */
export function countAdvice(counted: number): string {
  return `the count had reached ${counted}: set a limit, or a longer timeout`
}

export function hasCountAdvice(message: string): boolean {
  return message.includes('the count had reached ')
}
