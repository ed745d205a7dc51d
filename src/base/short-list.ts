/**
 * A helper for lists that usually have one element and exist in the hundreds of thousands. The
 * first push to an empty array allocates capacity for sixteen more elements, which the garbage
 * collector has to copy. An array literal has no spare capacity.
 */

/**
 * Appends `element` and returns the list. If `list` was empty the result is a new array, so always
 * use the result.
 */
export function appended<Element>(list: Element[], element: Element): Element[] {
  if (list.length === 0) return [element]
  list.push(element)
  return list
}
