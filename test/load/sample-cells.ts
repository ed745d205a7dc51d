/** What the cells and first lines of CSV files look like, for tests of `kvctl load`. */

const two = (n: number): string => String(n).padStart(2, '0')
const three = (n: number): string => String(n % 1000).padStart(3, '0')
const day = (n: number): string => two(1 + (n % 28))
const month = (n: number): string => two(1 + (n % 12))

/** The ways to fill a column, by the number of the row. */
export type Style = (row: number) => string
export const NUMBERS: Style[] = [
  (n) => `${n}`,
  (n) => `${1 + n}.${three(n * 37)}`,
  (n) => `${1 + n},${three(n * 37)}`,
  (n) => `${n}.5`,
  (n) => `${n},99`,
  (n) => `1.${three(n)},50`,
  (n) => `1,${three(n)}.50`,
  (n) => `1.${three(n)}.000`,
  (n) => `1 ${three(n)}`,
  () => '',
  () => 'NA',
]
export const TIMES: Style[] = [
  (n) => `2025-${month(n)}-${day(n)}`,
  (n) => `${month(n + 5)}/${month(n)}/2025`,
  (n) => `${day(n + 12)}/${month(n)}/2025 13:05`,
  (n) => `${month(n)}/${day(n + 12)}/2025`,
  (n) => `${day(n)}/${month(n)}/25`,
  (n) => `${month(n)}/${day(n)}/25`,
  (n) => `${day(n)}-${month(n)}-98`,
  (n) => `98/${month(n)}/${day(n)}`,
  (n) => `${month(n + 5)}.${month(n)}.2025`,
  (n) => `${month(n)}.${day(n + 12)}.2025`,
  (n) => `${day(n)}.${month(n)}.25`,
  () => '31/09/25',
  () => '30.02.25',
  (n) => `${day(n)} Mar 2025`,
  () => '',
]
export const TEXTS: Style[] = [
  ...['Ada', 'id', 'ID', 'key', 'value', 'Müller, Jörg', 'a;b', 'a|b', 'a\tb', 'two\nlines'],
  ...['say "hi"', '38,40', '31.03.2026', '\\N', 'Total', ' padded ', '[1,2]', 'true', '🌍', ''],
].map((text) => () => text)
export const COLUMNS = {
  price: NUMBERS,
  'place.lon': NUMBERS,
  views: NUMBERS,
  sizes: NUMBERS,
  untyped: NUMBERS,
  at: TIMES,
  zip: TEXTS,
  note: TEXTS,
}
/** Text that is put in the place of a cell without quoting. \x01 stands for the delimiter. */
export const DAMAGE = [
  '\x01',
  'a\x01b',
  'a;b;c,d',
  'a,b,c;d',
  '"open',
  '"x" y',
  '5" disk',
  'a\nb',
  '\0',
]

export const ID_STYLES: Style[] = [(n) => `k${n}`, (n) => `${1000 + n}`]
export const TITLES = [
  '',
  '',
  'Report\n\n',
  '#exported by shop,version 2\n',
  'Exported,2026-01-31\n',
]
