/** The table of cluster versions in the upgrade page. */
import { format, resolveConfig } from 'prettier'
import { FEATURES } from '../../src/base/features.ts'
import { RELEASE } from '../../src/base/release.ts'

const TABLE = /(?<=<!-- versions start -->).*(?=<!-- versions end -->)/s

/** Returns the text of the page at `path` with a current table between its markers. */
export async function withVersionTable(path: string, text: string): Promise<string> {
  if (!TABLE.test(text)) throw new Error(`${path} has no markers for the table of versions`)
  const rows = RELEASE.versions.map(({ software, evaluation }, index) => {
    const features = Object.values(FEATURES).filter(({ since }) => since === index + 1)
    const titles = features.map(({ title }) => title).join('; ')
    return `| ${index + 1} | ${software} | ${evaluation} | ${titles} |`
  })
  const header = '| Cluster version | First release | Evaluation version | Enables |'
  const table = [header, '| - | - | - | - |', ...rows].join('\n')
  const page = text.replace(TABLE, () => `\n\n${table}\n\n`)
  return format(page, { ...(await resolveConfig(path)), filepath: path })
}
