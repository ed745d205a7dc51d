/** The built files of the browser part. They are read once, so no request names a file on disk. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Content {
  readonly type: string
  readonly body: Buffer | string
}

const TYPES = {
  'index.html': 'text/html; charset=utf-8',
  'main.js': 'text/javascript; charset=utf-8',
  'main.css': 'text/css; charset=utf-8',
  'icon.svg': 'image/svg+xml',
}

/** Returns the files by their path below the token. */
export function readAssets(directory: string): ReadonlyMap<string, Content> {
  return new Map(
    Object.entries(TYPES).map(([name, type]) => [
      name === 'index.html' ? '' : name,
      { type, body: readFileSync(join(directory, name)) },
    ]),
  )
}
