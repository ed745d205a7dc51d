/** Loads the files that Python's csv module writes from an SQLite table. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { load } from '../load/read-input.ts'

/** The first row is ambiguous in every locale, and later ones decide it. */
const OFFERS = [
  { id: 'a', name: 'Müller; "Söhne", KG', zip: '02134', price: 1250, at: '2026-03-04T01:20' },
  { id: 'ID', name: 'two\nlines\t🌍', zip: 'NA', price: 19.99, at: '2026-03-31T13:05' },
  { id: 'c', name: '38,40', zip: '1.250', price: -1234567.5, at: '2025-12-01T00:00' },
  { id: 'd', name: '', zip: '', price: null, at: null },
]

/** Formats by hand, because a machine may have no locales installed. */
const EXPORT = `
import csv, datetime, json, sqlite3, sys
offers, (delimiter, marks, date, missing, encoding) = json.load(sys.stdin.buffer)
db = sqlite3.connect(':memory:')
db.execute('create table offers (id text, name text, zip text, price numeric, at text)')
db.executemany('insert into offers values (:id, :name, :zip, :price, :at)', offers)
rows = db.execute('select * from offers order by rowid')
with open(1, 'w', encoding=encoding, newline='') as file:
    writer = csv.writer(file, delimiter=delimiter)
    writer.writerow(column[0] for column in rows.description)
    for *texts, price, at in rows:
        writer.writerow(texts + [
            missing if price is None else format(price, ',').translate(str.maketrans(',.', marks)),
            missing if at is None else datetime.datetime.fromisoformat(at).strftime(date),
        ])
`

/** The delimiter, the group and decimal marks, the time format, a missing value, the encoding. */
const LOCALES = {
  'en-US': [',', ',.', '%m/%d/%Y %I:%M %p', '#N/A', 'utf-8'],
  'de-DE': [';', '.,', '%d.%m.%Y %H:%M', '#NV', 'utf-8-sig'],
  'fr-FR': ['\t', '\u202f,', '%d/%m/%Y %H:%M', '', 'utf-8'],
}

describe('kvctl load: files that Python writes', () => {
  for (const [locale, conventions] of Object.entries(LOCALES)) {
    it(`reads the documents of a table in the conventions of ${locale}`, async () => {
      const input = JSON.stringify([OFFERS, conventions])
      const file = execFileSync('/usr/bin/python3', ['-c', EXPORT], { input })
      const { documents, errors } = await load(file)
      assert.equal(errors, '')
      assert.deepEqual(documents, Object.fromEntries(OFFERS.map((it) => [`é:${it.id}`, it])))
    })
  }
})
