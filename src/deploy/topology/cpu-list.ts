/** CPU lists in the format of the kernel and of systemd's `CPUAffinity`, such as `0-3,32-35`. */

/** The highest CPU number that Linux supports on x86-64. */
const CPU_MAX = 8191

/** The CPUs of a well-formed list, in ascending order. */
export function cpusIn(list: string): readonly number[] {
  const cpus = list.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return Array.from({ length: Math.min(last, CPU_MAX) - first + 1 }, (_, at) => first + at)
  })
  return [...new Set(cpus)].sort((a, b) => a - b)
}

export function cpuListOf(cpus: readonly number[]): string {
  const ranges: [first: number, last: number][] = []
  for (const cpu of cpus.toSorted((a, b) => a - b)) {
    const range = ranges.at(-1)
    if (range?.[1] === cpu - 1) range[1] = cpu
    else ranges.push([cpu, cpu])
  }
  return ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(',')
}
