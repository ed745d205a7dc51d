/** The fakes of Sinon, Jest and Vitest have a `clock`. Those of node:test are bound functions. */
export function isFake(timer: { readonly name: string }): boolean {
  return 'clock' in timer || '_isMockFunction' in timer || timer.name.startsWith('bound ')
}
