import assert from 'node:assert/strict'
import type { Browser } from 'playwright-core'
import { drawChart, percentileChart } from '../../src/cli/kvbench/chart.ts'
import { newHistogram } from '../../src/cli/kvbench/histogram.ts'
import { launchBrowser } from '../e2e/harness/browser.ts'

describe('the latency chart in a browser', function () {
  this.timeout(60_000)
  let browser: Browser
  before(async () => (browser = await launchBrowser()))
  after(() => browser.close())

  for (const count of [1, 10_000, 1_000_000, 50_000_000]) {
    it(`shows the whole last percentile of ${count} operations`, async () => {
      const histogram = newHistogram()
      histogram.recordValueWithCount(100, count)
      const page = await browser.newPage()
      await page.setContent(drawChart(percentileChart('Latency', [['put', histogram]])))
      const chart = (await page.locator('svg').boundingBox())!
      const label = (await page.getByText(/%$/).last().boundingBox())!
      const overflow = label.x + label.width - (chart.x + chart.width)
      assert.ok(overflow <= 0, `${overflow} pixels are cut off`)
    })
  }
})
