/**
 * A Mocha reporter that writes the failures to the file `output` when the run ends. Mocha's JSON
 * reporter also writes the compared values. It runs out of memory on large ones, and on a bigint
 * it writes nothing and lets Mocha exit with 0.
 */
const { writeFileSync } = require('node:fs')

module.exports = function reportFailures(runner, { reporterOption }) {
  const failures = []
  runner.on('fail', (test, error) => {
    const message = String(error?.stack ?? error?.message ?? error)
    failures.push({ title: test.fullTitle(), file: test.file ?? '', message })
  })
  runner.once('end', () => writeFileSync(reporterOption.output, JSON.stringify(failures)))
}
