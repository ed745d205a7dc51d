/** The three versions that a merge compares. */

/** One value for each of base, theirs and mine. */
export type Sides<T> = readonly [base: T, theirs: T, mine: T]

export function eachSide<From, To>(sides: Sides<From>, to: (side: From) => To): Sides<To> {
  return [to(sides[0]), to(sides[1]), to(sides[2])]
}
