/**
 * Makes the README's screenshot of the web console: `npm run screenshot`. It starts a local cluster
 * of four nodes, writes some keys, adds a fifth node, and captures the ring while replicas move.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RingKv } from '../src/client/index.ts'
import { consoleUrl, launchBrowser } from '../test/e2e/harness/browser.ts'
import { Child, killAll } from '../test/e2e/harness/child.ts'
import { freeBasePort } from '../test/e2e/harness/ports.ts'
import { kvctlProgram } from '../test/e2e/harness/program.ts'

const PATH = 'docs/console.png'
const TIMEOUT_MS = 120_000

const cwd = mkdtempSync(join(tmpdir(), 'ringkv-screenshot-'))
const basePort = await freeBasePort()
const kvctl = (...args: string[]) => new Child(kvctlProgram(), args, { cwd, ownGroup: true })
const dev = kvctl('dev', '--nodes', '4', '--shards', '24', '--base-port', String(basePort))
const children = [dev]
const browser = await launchBrowser()
try {
  await dev.waitForOutput('ctrl-C', TIMEOUT_MS)
  const kv = await RingKv.connect([`127.0.0.1:${basePort + 1}`])
  await Promise.all(Array.from({ length: 500 }, (_, at) => kv.put(`user:${at}`, 'x'.repeat(2000))))
  await kv.close()
  const viewport = { width: 1280, height: 760 }
  const page = await browser.newPage({ viewport, colorScheme: 'dark', reducedMotion: 'reduce' })
  page.setDefaultTimeout(TIMEOUT_MS)
  await page.goto(`${consoleUrl(dev.stdout)}#/ring`)
  await page.getByText('on 4 nodes').waitFor()
  children.push(kvctl('dev', 'join'))
  const lastNode = page.locator('.ring-nodes tr', { hasText: 'Node 5' })
  await lastNode.locator('td:last-child', { hasText: /^([7-9]|\d\d)$/ }).waitFor()
  await page.screenshot({ path: PATH })
  console.log(PATH)
} finally {
  await browser.close()
  await killAll(children.filter(({ running }) => running))
  rmSync(cwd, { recursive: true, force: true })
}
