// Preload that shifts the wall clock of a process by CLOCK_SHIFT_MS. History, TTLs and watch tokens
// age, so a fixture is opened at the time when it was written.
const shiftMs = Number(process.env.CLOCK_SHIFT_MS)
const SystemDate = Date

globalThis.Date = class extends SystemDate {
  constructor(...args) {
    if (args.length === 0) super(SystemDate.now() + shiftMs)
    else super(...args)
  }

  static now() {
    return SystemDate.now() + shiftMs
  }
}
