/**
 * Orders the steps of one attempt that read a key and then write it, such as updates and pops. A
 * step starts again if the key is written in between. Only then does it queue, so concurrent
 * steps run about twice each.
 *
 * Any write of the key ends the current turn, whose step has lost anyway. A step that awaits
 * another therefore cannot deadlock: the inner one queues only after a write.
 */

/** One try of a step. It returns undefined, without writing, if `isOvertaken` has become true. */
export type EditTry<Result> = (
  isOvertaken: () => boolean,
) => Promise<{ readonly result: Result } | undefined>

type Turn = () => void

export class KeyEdits {
  private writes = 0
  /** The first has its turn. */
  private readonly queue: Turn[] = []

  /** Call it for every write of the key. */
  written(): void {
    this.writes++
    this.endTurn()
  }

  async run<Result>(tryOnce: EditTry<Result>): Promise<Result> {
    for (let turn: Turn | undefined; ; turn = await this.nextTurn()) {
      const { writes } = this
      try {
        const done = await tryOnce(() => this.writes !== writes)
        if (done !== undefined) return done.result
      } finally {
        if (turn !== undefined && this.queue[0] === turn) this.endTurn()
      }
    }
  }

  private nextTurn(): Promise<Turn> {
    return new Promise((resolve) => {
      const turn = (): void => resolve(turn)
      if (this.queue.push(turn) === 1) turn()
    })
  }

  private endTurn(): void {
    this.queue.shift()
    this.queue[0]?.()
  }
}
