/**
 * The parsed output of `deploy/host/check.sh`: one fact per line, with a name, a subject and
 * values.
 */

export class Facts {
  private readonly values = new Map<string, readonly string[]>()

  constructor(text: string) {
    for (const line of text.split('\n')) {
      const [name = '', subject = '', ...values] = line.trim().split(/\s+/)
      if (values.length > 0) this.values.set(`${name} ${subject}`, values)
    }
  }

  /** Returns an empty list if the host could not determine the fact. */
  of(name: string, subject = '-'): readonly string[] {
    return this.values.get(`${name} ${subject}`) ?? []
  }

  /** Returns a value of the fact as a number; undefined if it is missing or not numeric. */
  number(name: string, subject = '-', index = 0): number | undefined {
    const text = this.of(name, subject)[index]
    const number = text === undefined ? NaN : Number.parseFloat(text)
    return Number.isNaN(number) ? undefined : number
  }
}
