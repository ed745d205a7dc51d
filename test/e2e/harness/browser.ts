/** Starts the Chromium that is installed on this machine, without any background networking. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { chromium, type Browser } from 'playwright-core'

const NAMES = ['chromium', 'chromium-browser', 'google-chrome']
const FLAGS = [
  ...['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-sync'],
  ...['--disable-background-networking', '--disable-component-update'],
]

export function launchBrowser(): Promise<Browser> {
  const directories = (process.env['PATH'] ?? '').split(delimiter)
  const paths = NAMES.flatMap((name) => directories.map((directory) => join(directory, name)))
  const executablePath = paths.find((path) => existsSync(path))
  if (executablePath === undefined) throw new Error('chromium is not on PATH: install it')
  return chromium.launch({ executablePath, args: FLAGS })
}

/** The console's address in the output of `kvctl console` or `kvctl dev`. */
export function consoleUrl(output: string): string {
  const url = /Open the web console: (\S+)/.exec(output)?.[1]
  if (url === undefined) throw new Error(`no console address in: ${output}`)
  return url
}
