/**
 * Every page of the web console in Chromium, against the secure cluster of `kvctl dev`. The tests
 * share the cluster and follow a newcomer's tour, so their order matters.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { AxeResults } from 'axe-core'
import type { Browser, Page, Route } from 'playwright-core'
import { userFiles } from '../../src/local-cluster/dev-certificates.ts'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import { isConflict, RingKv, type RingKvClient } from '../../src/client/index.ts'
import { consoleUrl, launchBrowser } from '../e2e/harness/browser.ts'
import { Child, killAll } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { freeBasePort } from '../e2e/harness/ports.ts'
import { kvctlProgram } from '../e2e/harness/program.ts'

const HTML = '<img src=x onerror=alert(1)>'
const HOSTILE = `${HTML}\x1b[2J\u202e`
const ESCAPED = `${HTML}\\x1b[2J\\xe2\\x80\\xae`
const LABEL = '<img/src/onerror>\x07'
const MEGABYTE = 'x'.repeat(1_000_000)
const PASSWORD = 'a long enough password'
const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')

describe('web console', () => {
  let directory = ''
  let url = ''
  let endpoints: string[] = []
  let dev: Child
  let browser: Browser
  let page: Page
  let kv: RingKvClient
  let admin: AdminClient
  const children: Child[] = []
  const problems: string[] = []

  function kvctl(args: string[], environment = {}): Child {
    children.push(new Child(kvctlProgram(), args, { cwd: directory, environment, ownGroup: true }))
    return children.at(-1)!
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-console-'))
    const basePort = await freeBasePort()
    dev = kvctl(['dev', '--secure', '--base-port', String(basePort)], {
      RINGKV_LABELS: `note=${LABEL}`,
      RINGKV_SLOW_REQUEST: '1ms',
    })
    browser = await launchBrowser()
    await dev.waitForOutput('ctrl-C')
    url = consoleUrl(dev.stdout)
    endpoints = [1, 2, 3].map((id) => `127.0.0.1:${basePort + id}`)
    const tls = userFiles(join(directory, 'data'))
    kv = await RingKv.connect(endpoints, { tls, actor: HOSTILE })
    admin = new AdminClient(endpoints, { tls, timeoutMs: 10_000 })
    page = await browser.newPage({
      viewport: { width: 1440, height: 900 },
      reducedMotion: 'reduce',
      timezoneId: 'Asia/Kolkata',
    })
    await page.addInitScript(AXE)
    page.on('console', (message) => problems.push(`${message.type()}: ${message.text()}`))
    page.on('pageerror', (error) => problems.push(String(error)))
    page.on('request', (request) => {
      if (new URL(request.url()).origin !== new URL(url).origin) problems.push(request.url())
    })
  })

  afterEach(async function () {
    if (this.currentTest?.state === 'failed') console.error(await page.locator('body').innerText())
  })

  after(async () => {
    await browser.close()
    admin.close()
    await kv.close()
    await killAll(children.filter(({ running }) => running))
    rmSync(directory, { recursive: true, force: true })
  })

  const pidOf = (id: number) =>
    Number(readFileSync(join(directory, `data/node-${id}/LOCK`), 'utf8'))
  const open = (place: string) => page.goto(`${url}#/${place}`)
  const see = (text: string | RegExp, within = 'main') =>
    page.locator(within).getByText(text).first().waitFor()
  const rows = (table: string) =>
    page.getByRole('group', { name: table, exact: true }).locator('tbody tr')
  /** The text of the element that has the focus, or else its tag. */
  const focused = () =>
    page.evaluate<string>('document.activeElement.innerText || document.activeElement.tagName')
  const pixels = () => page.evaluate<string>('document.querySelector(".ring canvas").toDataURL()')

  /** Fails for browser errors, injected elements, overflow, and serious accessibility findings. */
  async function assertClean(themes: ('light' | 'dark')[] = ['light', 'dark']): Promise<void> {
    for (const theme of themes) {
      await page.emulateMedia({ colorScheme: theme })
      await page.locator(`html[data-theme=${theme}]`).waitFor()
      const { violations } = await page.evaluate<AxeResults>(
        'axe.run({ resultTypes: ["violations"] })',
      )
      for (const { id, impact, nodes } of violations) {
        if (['serious', 'critical'].includes(impact!))
          problems.push(`${theme}: ${id}: ${nodes[0]!.html}`)
      }
    }
    assert.deepEqual(problems.splice(0), [])
    assert.equal(await page.locator('main img').count(), 0)
    assert.equal(await page.evaluate('document.documentElement.scrollWidth > innerWidth'), false)
  }

  /** The command that the page shows, which must match `pattern`. */
  const shownCommand = (pattern: RegExp) =>
    page.locator('.command code', { hasText: pattern }).innerText()

  /** Pastes a command into a shell in which `npx kvctl` is this build. Returns the exit code. */
  async function paste(command: string): Promise<number> {
    const bin = join(directory, 'bin')
    mkdirSync(bin, { recursive: true })
    const npx = `#!/bin/sh\nshift; exec '${process.execPath}' '${kvctlProgram()}' "$@"\n`
    writeFileSync(join(bin, 'npx'), npx, { mode: 0o755 })
    const env = { PATH: `${bin}:${process.env['PATH']}` }
    return (
      await once(spawn('sh', ['-c', command], { cwd: directory, env, stdio: 'ignore' }), 'exit')
    )[0]
  }

  /** Makes one key hot while `work` runs. */
  async function underLoad(work: () => Promise<void>): Promise<void> {
    const load = setInterval(() => {
      for (let i = 0; i < 10; i++) kv.get(HOSTILE).catch(() => undefined)
    }, 50)
    await work().finally(() => clearInterval(load))
  }

  it('is smaller than 150 KB when compressed', async () => {
    let bytes = 0
    for (const name of ['', 'main.js', 'main.css', 'icon.svg']) {
      const response = await fetch(url + name)
      assert.equal(response.status, 200)
      bytes += gzipSync(await response.arrayBuffer()).length
    }
    assert.ok(bytes < 150_000, `${bytes} bytes`)
  })

  it('says what to type on empty pages, and explains the conflict that results', async () => {
    await open('data')
    assert.equal(await paste(await shownCommand(/put greeting/)), 0)
    await page.getByRole('button', { name: 'List' }).click()
    await see('hello', '.keys')
    await open('conflicts')
    assert.equal(await paste(await shownCommand(/--context/)), 4)
    await see('Rejected')
    assert.deepEqual(await page.locator('.diff del').allInnerTexts(), ['Lunch', 'Friday', 'noon'])
    assert.deepEqual(await page.locator('.diff .theirs ins').allInnerTexts(), ['Monday'])
    assert.deepEqual(await page.locator('.diff .mine ins').allInnerTexts(), ['Dinner', 'seven'])
    await see('not seen by mine')
    await assertClean()
  })

  it('shows hostile and huge keys, values and actors as text', async () => {
    const key = HOSTILE + 'k'.repeat(4000)
    await kv.put(key, `${HOSTILE}\n${MEGABYTE}`)
    const { context } = (await kv.get(key))!
    await kv.put(key, `theirs\n${MEGABYTE}`)
    await assert.rejects(kv.put(key, `${HTML} mine\n${MEGABYTE}`, { context }), isConflict)
    await open('data')
    await page.getByLabel('Key or prefix').fill(`${HTML}\\x1b`)
    await page.keyboard.press('Enter')
    await see('1 shown')
    await rows('Keys').getByRole('link', { name: ESCAPED }).click()
    await see('This is the beginning of the value')
    await see(/^store /, '.clock')
    assert.equal(await rows('History').count(), 2)
    assert.equal(await rows('History').locator('.clock', { hasText: 'store' }).count(), 2)
    await see(ESCAPED, '.author')
    await assertClean()
    await page.getByRole('link', { name: 'Conflicts of this key' }).click()
    await see(ESCAPED, '.diff td.base')
    await see(`by "${HTML}`, '.diff th.mine')
    await see(/999,\d+ more characters/)
    await assertClean(['dark'])
  })

  it('pages through the keys in key order, and keeps the page when a key is selected', async () => {
    const keys = Array.from({ length: 205 }, (_, at) => `page:${String(at).padStart(3, '0')}`)
    for (const key of keys) await kv.put(key, 'x')
    const button = (name: string) => page.getByRole('button', { name })
    const assertShown = async (from: number, to: number) => {
      await see(keys[from]!, '.keys')
      assert.deepEqual(await rows('Keys').getByRole('link').allInnerTexts(), keys.slice(from, to))
    }
    await open('data?prefix=page:')
    await assertShown(0, 100)
    assert.ok(await button('Previous').isDisabled())
    await button('Next').click()
    await assertShown(100, 200)
    await button('Next').click()
    await rows('Keys').getByRole('link', { name: 'page:203' }).click()
    await see('x', '.value')
    await page.reload()
    await assertShown(200, 205)
    assert.ok(await button('Next').isDisabled())
    await assertClean(['light'])
    await button('Previous').click()
    await assertShown(100, 200)
    await button('First').click()
    await assertShown(0, 100)
    await open('data?prefix=page:&after=q')
    await see('There are no keys on this page')
  })

  it('shows a document, the fields that its versions changed, and those that conflict', async () => {
    const cart = { id: 2n ** 62n + 1n, items: [{ id: 'tea', qty: 1 }], note: 'ring', [HTML]: 1 }
    await kv.put('cart', cart)
    const { context } = (await kv.get('cart'))!
    await kv.put('cart', { ...cart, items: [{ id: 'tea', qty: 2 }], note: undefined, [HTML]: 2 })
    const mine = { ...cart, items: [{ id: 'tea', qty: 3 }], note: HOSTILE, [HTML]: null }
    await assert.rejects(kv.put('cart', mine, { context }), isConflict)
    await open('data?prefix=cart&key=cart')
    await see('"id": 4611686018427387905', '.value')
    await see('"items":[{"id":"tea","qty":2}]', '.keys')
    assert.deepEqual(await page.locator('.changes li').allInnerTexts(), [
      `/${HTML} 1 → 2`,
      '/items/0/qty 1 → 2',
      '/note "ring" → absent',
    ])
    await assertClean(['dark'])
    await page.getByRole('link', { name: 'Conflicts of this key' }).click()
    const fields = page.getByRole('table', { name: 'Conflicting fields' }).locator('tbody tr')
    await fields.first().waitFor()
    assert.deepEqual(await fields.allInnerTexts(), [
      `/${HTML}\t1\t2\tnull`,
      '/items/0/qty\t1\t2\t3',
      `/note\t"ring"\tabsent\t"${HTML}\\u001b[2J\\u202e"`,
    ])
    await assertClean(['light'])
    await kv.put('cart', { ...cart, coupon: 'SPRING' }, { context })
    // The new conflict is listed, and does not replace the one that is being read.
    const merged = page.getByRole('link', { name: /Merged/ })
    await merged.waitFor()
    await see('Mine was rejected')
    await merged.click()
    await see('Both changes were merged')
    await see(/"coupon": "SPRING",[^]*"qty": 2/, '.value')
  })

  it('shows a difference in the middle of a long value without spaces', async () => {
    const tokenOf = (middle: string) => ({
      token: `${'ab'.repeat(900)}${middle}${'cd'.repeat(900)}`,
    })
    await kv.put('session', tokenOf('OLD'))
    const { context } = (await kv.get('session'))!
    await kv.put('session', tokenOf('NEW'))
    await assert.rejects(kv.put('session', tokenOf('MY'), { context }), isConflict)
    await open('data?prefix=session&key=session')
    await see(/…[ab]+OLD[cd]+… → …[ab]+NEW[cd]+…/, '.changes')
    await assertClean()
    await page.getByRole('link', { name: 'Conflicts of this key' }).click()
    await see('MY', '.diff td.mine ins')
    assert.deepEqual(await page.locator('.diff :is(del, ins)').allInnerTexts(), [
      'OLD',
      'NEW',
      'MY',
    ])
    await assertClean()
  })

  it('explains a conflict under lww with its base, the clock of the result and the winner', async () => {
    await kv.put('day', 'Monday')
    const phone = kv.offlineSession()
    await phone.fetch(kv, ['day'])
    await kv.put('day', 'Tuesday')
    const stored = (await kv.get('day'))!.timestamp
    await eventually('the clock has advanced', () => Date.now() * 1000 > stored + 100_000)
    phone.put('day', 'Friday', { onConflict: 'lww' })
    await phone.commit(kv)
    await open('conflicts?key=day')
    await see('Monday', '.diff td.base')
    await see(/^store /, '.diff tfoot .base')
    await see('Mine won: it was made later', '.result')
    const utc = new Date(Math.floor(stored / 1000)).toISOString().slice(11, 23)
    await see(new RegExp(`${utc}\\d{3} UTC`), '.result .clock')
    await see('Friday', '.result .value')
    await assertClean(['light'])
  })

  it('reads an open key again with its list, and tells an expiry from a deletion', async () => {
    const list = page.getByRole('button', { name: 'List' })
    const link = rows('Keys').getByRole('link', { name: 'fresh' })
    await kv.put('fresh', 'first')
    await open('data?prefix=fresh&key=fresh')
    await see('first', '.value')
    for (const [value, control] of [
      ['second', list],
      ['third', link],
    ] as const) {
      await kv.put('fresh', value)
      await control.click()
      await see(value, '.value')
      await see(value, '.keys')
    }
    await kv.delete('fresh')
    await list.click()
    await see('This key was deleted at')
    await kv.put('fresh', 'brief', { ttlMs: 1 })
    await eventually('the value expires', async () => !(await kv.get('fresh')))
    await list.click()
    await see('The value expired at')
    const [newest, older] = await rows('History').allInnerTexts()
    assert.match(`${newest} / ${older}`, /expired[^]* \/ [^]*deleted/)
    await assertClean(['light'])
  })

  it('shows the whole value of any version in the history', async () => {
    const values = [`${HTML}${'long '.repeat(5000)}end`, 'a first line\nand a second one', 'newest']
    for (const value of values) await kv.put('essay', value)
    await open('data?key=essay')
    await see('newest', '.value')
    const versions = rows('History').getByRole('button')
    const opened = page.locator('.whole .value')
    for (const [at, value] of values.toReversed().entries()) {
      await versions.nth(at).click()
      assert.equal(await opened.innerText(), value)
      assert.equal(await opened.evaluate((it) => it.scrollWidth > it.clientWidth), false)
      if (at === 2) await assertClean()
      await page.keyboard.press('Enter')
      await opened.waitFor({ state: 'detached' })
    }
  })

  it('opens a deleted or expired key by its name, and shows its last value', async () => {
    await kv.put('gone:deleted', 'before the delete')
    await kv.delete('gone:deleted')
    await kv.put('gone:expired', 'before the expiry', { ttlMs: 1 })
    await eventually('the value expires', async () => !(await kv.get('gone:expired')))
    await open('data?prefix=gone:')
    await see('enter its name and press Open')
    for (const [key, absence, value] of [
      ['gone:deleted', 'This key was deleted at', 'before the delete'],
      ['gone:expired', 'The value expired at', 'before the expiry'],
      ['gone:never', 'This key has no value', undefined],
    ] as const) {
      await page.getByLabel('Key or prefix').fill(key)
      await page.getByRole('button', { name: 'Open', exact: true }).click()
      await see(absence)
      if (value === undefined) continue
      await rows('History').getByRole('button').click()
      await see(value, '.whole')
    }
    await assertClean(['light'])
  })

  it('shows whole keys in a narrow window, and takes the keyboard to a card and back', async () => {
    const name = 'wide:customers/europe/2027/orders/  00  spaced'
    const others = Array.from({ length: 30 }, (_, at) => `wide:z${at}`)
    await Promise.all([name, ...others].map((key) => kv.put(key, 'two  spaces')))
    await page.setViewportSize({ width: 420, height: 700 })
    try {
      await open('data')
      await page.getByLabel('Key or prefix').fill('wide:')
      await page.keyboard.press('Enter')
      await see('31 shown')
      assert.equal(await focused(), 'INPUT')
      for (const key of ['Tab', 'Tab', 'Tab', 'Tab']) await page.keyboard.press(key)
      assert.equal(await focused(), name)
      const isCut = '(e => e.scrollWidth > e.clientWidth || e.scrollHeight > e.clientHeight)'
      assert.equal(
        await page.evaluate(`${isCut}(document.querySelector(".keys .key-name"))`),
        false,
      )
      assert.equal(await page.locator('.keys .preview').first().innerText(), 'two  spaces')
      await page.keyboard.press('Enter')
      await see('two spaces', '.value')
      await eventually('the value is in view', async () => {
        const { y, height } = (await page.locator('.value').boundingBox())!
        return y > 0 && y + height < 700
      })
      await page.keyboard.press('Tab')
      assert.equal(await focused(), 'Conflicts of this key')
      await assertClean(['light'])
      await page.keyboard.press('Escape')
      await page.locator('.card.key').waitFor({ state: 'detached' })
      assert.equal(await focused(), name)
      const { context } = (await kv.get(name))!
      await kv.put(name, 'theirs')
      await assert.rejects(kv.put(name, 'mine', { context }), isConflict)
      await open('conflicts')
      await page.locator('.picker').getByRole('link', { name: 'wide:' }).click()
      await see('theirs', '.diff td.theirs')
      await eventually('the conflict is in view', async () => {
        return (await page.locator('.card.conflict').boundingBox())!.y < 350
      })
      await assertClean(['light'])
    } finally {
      await page.setViewportSize({ width: 1440, height: 900 })
    }
  })

  it('says how to define a collection, lists its indexes, and pages through a query', async () => {
    await open('collections')
    assert.equal(await paste(await shownCommand(/collection define/)), 0)
    await kv.defineCollection('issues', {
      prefix: 'issue:',
      merge: { [`/${HOSTILE}`]: 'max' },
      indexes: { byLabel: ['/labels/*', '/number'] },
      wait: true,
    })
    const numbers = Array.from({ length: 130 }, (_, number) => number)
    await Promise.all(
      numbers.map((number) => kv.put(`issue:${number}`, { number, labels: ['bug'] })),
    )
    await page.getByRole('link', { name: 'byLabel' }).click()
    await see('Ready')
    await see('Enter a value for')
    await page.getByLabel('/labels/* is').fill('bug')
    await page.getByLabel('or from').fill('10')
    await page.getByRole('button', { name: 'Descending' }).click()
    await page.getByRole('button', { name: 'Run' }).click()
    await see('100 shown')
    assert.match(await rows('Documents').first().innerText(), /^issue:129\s+bug\s+129\s/)
    await assertClean()
    const held = Promise.withResolvers<Route>()
    await page.route('**/api/query?*', held.resolve)
    await page.getByRole('button', { name: 'Next' }).click()
    await see('Loading…', '.pager')
    assert.ok(await page.getByRole('button', { name: 'Next' }).isDisabled())
    await (await held.promise).continue()
    await page.unrouteAll()
    await see('20 shown')
    assert.equal(await page.getByText('Loading…').count(), 0)
    assert.match(await rows('Documents').last().innerText(), /^issue:10\s/)
    assert.equal(await focused(), 'Next')
    await rows('Documents').last().getByRole('link').click()
    await see('"number": 10', '.value')
    await page.goBack()
    await see('20 shown')
    await page.getByRole('button', { name: 'Previous' }).click()
    await see('issue:129')
    await page.getByLabel('or from').fill('[1,')
    await page.keyboard.press('Enter')
    await see('INVALID_ARGUMENT')
    assert.equal(await focused(), 'INPUT')
    await kv.deletePrefix('issue:')
  })

  it('names the fields of the form in the errors of a query', async () => {
    const fields = [
      { path: '/size', type: 'number' },
      { path: '/name', type: 'string' },
      { path: '/at', type: 'time' },
    ] as const
    await kv.defineCollection('files', { prefix: 'file:', indexes: { bySize: fields }, wait: true })
    for (const [filter, message] of [
      ['gte=big', 'The value in "from" must be a number'],
      ['lte=big', 'The value in "to" must be a number'],
      ['equals0=big', 'The value of "/size" must be a number'],
      ['equals0=1&gte=-1h', 'give that a value, or put'],
    ] as const) {
      await open(`collections?keyspace=default&collection=files&index=bySize&${filter}`)
      await see(message)
    }
    await assertClean()
  })

  it('shows health, traffic and hot keys', async () => {
    await underLoad(async () => {
      await open('data')
      await rows('Hot keys').getByText(ESCAPED, { exact: true }).waitFor()
      await open('overview')
      await see(/^The cluster is (healthy|available)/)
      await see('any 1 node')
      await see(/Reads [1-9]/, '.chart')
      await see(/p99 \d/, '.chart')
    })
    assert.equal(await page.locator('.chart canvas').count(), 3)
    await assertClean()
  })

  it('says how to take a backup, and then shows its state', async () => {
    await open('overview')
    await see('The cluster knows of no backup', '.backups')
    assert.equal(await paste(await shownCommand(/backup create/)), 0)
    await see('Current', '.backups')
    await see(/\(\d+ \w+ ago\)/, '.backups')
    await assertClean(['light'])
  })

  it('shows the figures, peers and slow requests of one node', async () => {
    const id = await eventually('a write is slow', async () => {
      await kv.put(`${HOSTILE}slow`, MEGABYTE)
      const { requests } = await admin.call('ListSlowRequests')
      return requests.find(({ key }) => Buffer.from(key?.key ?? []).includes('slow'))?.node ?? false
    })
    await open('nodes')
    await page.getByRole('link', { name: `Node ${id}` }).click()
    await see(endpoints[id - 1]!, '.node-head')
    await see('note=<img/src/onerror>\\x07', '.node-head')
    for (const legend of [/Used [1-9]/, /Free [1-9]/, /Median \d/]) await see(legend, '.chart')
    assert.equal(await page.locator('.chart canvas').count(), 6)
    await see(`${ESCAPED}slow`, '.slow')
    const peers = [1, 2, 3].filter((each) => each !== id)
    for (const [at, text] of (await rows('Peers').allInnerTexts()).sort().entries()) {
      assert.match(
        text,
        new RegExp(`^Node ${peers[at]}\\s+${endpoints[peers[at]! - 1]}\\s+\\w+\\s+12\\s`),
      )
    }
    assert.equal(await paste(await shownCommand(/slow --node/)), 0)
    await assertClean()
    await rows('Peers')
      .getByRole('link', { name: `Node ${peers[0]}` })
      .click()
    await see(`Node ${peers[0]}`, '.node-head')
    await open('nodes?node=99')
    await see('There is no node 99')
    await open('nodes?node=x')
    await see('INVALID_ARGUMENT')
  })

  it('shows a pause of rebalancing, and how to end it', async () => {
    const pause = (value: number) =>
      admin.call('ChangeSettings', { settings: [{ name: 'rebalancePaused', value }] })
    await pause(1)
    try {
      await open('')
      await see('Rebalancing is paused')
      await see(/rebalance.*--resume/)
    } finally {
      await pause(0)
    }
  })

  it('lists the nodes with their figures and hostile labels, and previews a rebalance', async () => {
    await open('nodes')
    await see('3 of 3 nodes up')
    await see('note=<img/src/onerror>\\x07')
    await see(/^\d+%$/)
    await page.getByRole('button', { name: 'Preview the plan' }).click()
    await see('Replicas are already balanced')
    await page.getByLabel('Filter the nodes').fill(endpoints[1]!)
    await eventually(
      'one node matches',
      async () => (await page.locator('.nodes tbody tr').count()) === 1,
    )
    await assertClean()
  })

  it('lets the keyboard reach the ring, select a shard and zoom', async () => {
    await page.reload()
    await see('3 of 3 nodes up')
    for (const key of ['Tab', 'Tab', 'Tab', 'Enter']) await page.keyboard.press(key)
    await see('12 shards', '.ring')
    const whole = await pixels()
    await eventually('the ring has the focus', async () => {
      await page.keyboard.press('Tab')
      return page.evaluate<boolean>('document.activeElement.tagName === "CANVAS"')
    })
    await page.keyboard.press('ArrowRight')
    await see('0x00000000', '.shard')
    await see(/^leader$/, '.shard')
    assert.equal(await rows('Replicas').count(), 3)
    await assertClean()
    await page.keyboard.press('+')
    await page.waitForURL(/to=2147483648/)
    await page.keyboard.press('Escape')
    await see('zoomed 2×')
    assert.notEqual(await pixels(), whole)
    const byLeader = await pixels()
    await page.getByRole('button', { name: 'Load' }).click()
    await see('requests per second', '.ring-legend')
    assert.notEqual(await pixels(), byLeader)
  })

  it('has each color of the ring in its legend', async () => {
    const states = ['moving', 'under-replicated', 'unknown', 'leaderless', 'unavailable']
    await page.route('**/api/ring?*', async (route) => {
      const json = await (await route.fetch()).json()
      for (const [at, state] of states.entries())
        Object.assign(json.data.arcs[at], { state }, at >= 2 && { leader: 0 })
      await route.fulfill({ json })
    })
    await open('ring')
    await see('no known leader', '.ring-legend')
    for (const name of [...states, 'no-leader']) {
      const style = `getComputedStyle(document.querySelector('.ring-legend .${name}'))`
      assert.match(await page.evaluate<string>(`${style}.backgroundColor`), /^rgb\(/, name)
    }
    await assertClean()
    await page.unrouteAll({ behavior: 'wait' })
  })

  it('shows a user with limited permissions only what they may read', async () => {
    await Promise.all([kv.put('public:a', 'visible'), kv.put('private:a', 'secret')])
    const rights = [{ name: 'read', keyspace: 'default', prefix: Buffer.from('public:') }]
    await admin.call('AddRole', { name: 'public', rights })
    await admin.call('AddUser', { name: 'guest', roles: ['public'], password: PASSWORD })
    const limited = kvctl(['console'], {
      RINGKV_USER: 'guest',
      RINGKV_PASSWORD: PASSWORD,
      RINGKV_ENDPOINTS: endpoints.join(','),
      RINGKV_TLS_CA: userFiles(join(directory, 'data')).ca,
    })
    await limited.waitForOutput('Ctrl-C')
    const own = url
    try {
      await page.goto('about:blank')
      url = consoleUrl(limited.stdout)
      await open('ring')
      await see('This page needs the permission observe')
      await open('data')
      await see('visible')
      assert.equal(await rows('Keys').count(), 1)
      await open('collections')
      await see('No collections that you may see')
      await see('The user guest sees a collection only with a permission on its keys')
      await open('data?key=private:a')
      await see('PERMISSION_DENIED')
      await assertClean(['light'])
      const { context } = await kv.put('public:b', 'base')
      await kv.put('public:b', 'theirs')
      await kv.put('public:b', 'mine', { context: context!, onConflict: 'lww' })
      await open('conflicts?key=public:b')
      await see('base', '.diff td.base')
      await open('conflicts?key=private:a')
      await see('PERMISSION_DENIED')

      await admin.call('ChangeRole', { name: 'public', grant: [{ name: 'observe' }] })
      await open('data')
      await underLoad(() => rows('Hot keys').getByText('hidden').first().waitFor())
      await open('conflicts')
      await see('public:b', '.picker')
      assert.deepEqual(await page.locator('.picker .key-name').allInnerTexts(), ['public:b'])
      const slow = [1, 2, 3].map((id) => `slowRequests?node=${id}`)
      for (const route of ['hotKeys', 'conflictedKeys', 'findings', ...slow]) {
        assert.doesNotMatch(await (await fetch(`${url}api/${route}`)).text(), /onerror|example:/)
      }
      assert.deepEqual(problems, [])
      limited.signal('SIGINT')
      assert.equal((await limited.exit()).code, 0)
      await see('The console has stopped')
    } finally {
      await page.goto('about:blank')
      url = own
    }
    assert.deepEqual(
      problems.splice(0).filter((it) => !/net::ERR_/.test(it)),
      [],
    )
  })

  it('keeps working and shows leaders move when the node that it talks to is killed', async () => {
    await open('ring')
    const id = Number(/via node (\d)/.exec(await page.getByText('via node').innerText())![1])
    const leaders = rows('Nodes on the ring')
      .nth(id - 1)
      .locator('.gauge b')
      .first()
    const [shard] = await admin.list('shards')
    await admin.call('TransferLeader', { shard: shard!.shard!, to: id })
    await eventually('the node leads shards', async () => (await leaders.innerText()) !== '0')
    const kills = [1, 2, 3].map((each) => `kill -9 ${pidOf(each)}`)
    const suggested = await shownCommand(/^kill/)
    assert.ok(kills.includes(suggested), suggested)
    assert.equal(await paste(kills[id - 1]!), 0)
    await see(`Node ${id} stopped responding`)
    await see(new RegExp(`Leader moved from node ${id}|Node \\d elected leader`))
    await see(new RegExp(`via node [^${id}]`))
    await eventually('the node leads nothing', async () => (await leaders.innerText()) === '0')
    await open('overview')
    await see('The cluster is degraded')
    await see('no further failure')
    await see(`Node ${id} `, '.findings')
    await assertClean()
    await open(`nodes?node=${id}`)
    await see('the node does not report its history')
    await see(/did not report|Last known state/, '.slow')
    assert.doesNotMatch(await page.locator('.slow').innerText(), /NO_QUORUM/)
    await open('data?key=greeting')
    await see('hello', '.value')
    await open('ring')
    await see('Restart the node')
    dev.type('r\n')
    await see(`Node ${id} is up`)
  })

  it('shows replicas move to a node that joins', async () => {
    assert.equal(await shownCommand(/join/), 'npx kvctl dev join')
    kvctl(['dev', 'join'])
    await see('Node 4 joined')
    await see('Replica added on node 4')
    await see('on 4 nodes')
    await assertClean(['light'])
  })

  it('clears the preview of a rebalance when a node joins', async () => {
    await admin.call('ChangeSettings', { settings: [{ name: 'rebalancePaused', value: 1 }] })
    await eventually('no replica moves', async () => (await admin.list('operators')).length === 0)
    await open('nodes')
    await see('4 of 4 nodes up')
    const plan = page.getByText(/already balanced|To apply the plan/)
    const preview = () =>
      eventually('a preview stays', async () => {
        if ((await plan.count()) > 0) return true
        await page.getByRole('button', { name: 'Preview the plan' }).click()
        await page.waitForResponse('**/api/nodes?*')
        return false
      })
    await preview()
    await kvctl(['dev', 'join']).waitForOutput('ctrl-C')
    await see('5 of 5 nodes up')
    await see('The nodes have changed since the last preview')
    assert.equal(await plan.count(), 0)
    await assertClean()
    await preview()
    await assertClean()
  })

  it('says what is unavailable with two of five nodes killed, and recovers by itself', async () => {
    await eventually('no replica moves', async () => (await admin.list('operators')).length === 0)
    await kv.put('outage', 'back again')
    await assert.rejects(kv.put('outage', 'other', { ifAbsent: true }), isConflict)
    const { shard } = (await admin.call('ListConflicts', { limit: 1 })).keys[0]!
    const { replicas } = (await admin.list('shards')).find((each) => each.shard === shard)!
    // These are among the first three nodes, which `dev` can restart.
    const victims = replicas!
      .map(({ node }) => node!)
      .sort()
      .slice(0, 2)
    await open('overview')
    await see('5 / 5')
    for (const id of victims) process.kill(pidOf(id), 'SIGKILL')
    await see('3 / 5')
    await see('Some data is unavailable')
    const status = kvctl(['status'])
    assert.equal((await status.exit()).code, 6)
    assert.match(status.stdout, /^cluster .* unavailable$/m)
    await open(`ring?shard=${shard}`)
    await see('This shard has no quorum', '.shard')
    for (const entry of ['unavailable', 'no known leader', 'node not up'])
      await see(entry, '.ring-legend')
    await assertClean()
    await open('conflicts')
    await see(/Keys may be missing: no leader responded for \d+ shard/)
    await open('data?prefix=outage')
    await see(/Not available|The search took too long/)
    const survivors = [1, 2, 3, 4, 5].filter((id) => !victims.includes(id))
    assert.doesNotMatch(
      await page.locator('.card', { has: page.getByLabel('Key or prefix') }).innerText(),
      new RegExp(`node [${survivors.join('')}] |this node`, 'i'),
    )
    await assertClean(['light'])
    dev.type('r\n')
    await see('back again', '.keys')
    await open('ring')
    await see('on 5 nodes')
  })

  it('says that the cluster is down, and keeps showing its last state', async () => {
    for (const id of [1, 2, 3, 4, 5]) {
      process.kill(pidOf(id), 'SIGKILL')
    }
    await see('The cluster is down or cannot be reached')
    await see('This is the last known state')
    await see('on 5 nodes')
    await assertClean(['light'])
  })
})
