/** CSV files as spreadsheets and databases write them: dialects, titles and totals. */
import assert from 'node:assert/strict'
import type { InputOptions } from '../../src/load/input.ts'
import { load, read, warned } from './read-input.ts'

/** The stored values of one column, with the messages. */
async function column(name: string, cells: readonly string[], options?: InputOptions) {
  const rows = cells.map((cell, at) => `k${at},"${cell}"\n`).join('')
  const { documents, errors, warnings } = await load(`id,${name}\n${rows}`, options)
  const values = Object.values(documents).map((it) => (it as Record<string, unknown>)[name])
  return { values, errors, warnings: warnings() }
}

describe('kvctl load: the dialect of a CSV file', () => {
  it('reads the numbers that Intl writes in any locale', async () => {
    const numbers = [1250, 1.25, -1234567.891, 0.125, 19.99, 7]
    for (const locale of ['en-US', 'de-DE', 'de-CH', 'fr-FR', 'sv-SE', 'en-IN', 'pt-BR']) {
      const cells = numbers.map((it) => it.toLocaleString(locale))
      const warnings =
        cells[0] === '1.250'
          ? 'a point in column 2 is read as a thousands separator, as with --decimal comma; decided by 4 of 6 rows so far, first by 1,25 in line 3'
          : ''
      assert.deepEqual(await column('price', cells), { values: numbers, errors: '', warnings })
    }
  })

  it('reads the times that Intl writes, by a later row where one is ambiguous', async () => {
    const times = ['2025-03-04T00:20:05', '2025-03-14T12:00:00', '2025-12-01T23:59:59']
    for (const locale of ['en-US', 'en-GB', 'de-DE', 'fr-FR', 'nl-NL', 'ja-JP', 'cs-CZ']) {
      const cells = times.map((it) =>
        new Date(`${it}Z`).toLocaleString(locale, { timeZone: 'UTC' }),
      )
      const { values, errors, warnings } = await column('at', cells)
      assert.deepEqual([values, errors], [times, ''])
      const order = locale === 'en-US' ? 'month first.* mdy' : 'day first.* dmy'
      assert.match(
        warnings,
        locale === 'ja-JP'
          ? /^$/
          : new RegExp(`^dates .* ${order}; decided by 1 of 3 rows .* line 3$`),
      )
    }
  })

  it('says once how many rows decided, and names the first', async () => {
    for (const [names, usual, odd, first] of [
      ['price', '1.125', '4,5', '4,5'],
      ['price;place.lon', '1.125;4', '1;4,5', '4,5'],
      ['at', '3/4/2026', '14/3/2026', '14/3/2026'],
    ]) {
      for (const at of [0, 50, 98]) {
        const rows = Array.from(
          { length: 100 },
          (_, n) => `${n};${n === at || n === 99 ? odd : usual}\n`,
        )
        const { warnings } = await load(`id;${names}\n${rows.join('')}\n`)
        const reason = `decided by 2 of 100 rows so far, first by ${first} in line ${at + 2}`
        assert.match(warnings(), new RegExp(`^.* column 2 .*; ${reason}$`))
      }
    }
    const clean = await column('at', Array<string>(30).fill('14/3/2026'))
    assert.match(clean.warnings, /^.*; decided by 11 of 11 rows so far, .* line 2$/)
  })

  it('reads a time that has one meaning', async () => {
    for (const [cell, time] of Object.entries({
      '2014-7-1': '2014-07-01',
      '2014-07-01 1:20': '2014-07-01T01:20',
      '3/14/2025 1:20': '2025-03-14T01:20',
      '3/3/2025': '2025-03-03',
      'Jun 12 1998': '1998-06-12',
      '14-Mar-25': '2025-03-14',
      '03/14/69': '1969-03-14',
      'Fri, 14 Mar 2025 01:20:00 GMT': '2025-03-14T01:20:00Z',
    })) {
      const { values, warnings } = await column('at', [cell], { accept: ['short-years'] })
      assert.deepEqual(values, [time])
      assert.equal(warnings.includes('month first'), cell.includes('/14/'), cell)
    }
    const invalid = ['31.02.2026', '1.2.3', '13/13/2026', '1 Foo 2026', '3/14/2025 13:00 PM']
    assert.deepEqual((await column('at', invalid)).values, [])
  })

  it('refuses an ambiguous cell, and reads it with the option that it names', async () => {
    for (const [name, cells, options, value] of [
      ['price', ['1,250'], { decimal: 'point' }, 1250],
      ['price', ['1.250', '2,500'], { decimal: 'comma' }, 1250],
      ['price', ['1.250', '19.99', '19,99'], { decimal: 'point' }, 1.25],
      ['at', ['3/4/2026'], { dateOrder: 'dmy' }, '2026-04-03'],
      ['at', ['3/4/2026', '13/1/2026', '1/13/2026'], { dateOrder: 'mdy' }, '2026-03-04'],
      ['at', ['31.03.26'], { dateOrder: 'dmy' }, '2026-03-31'],
      ['at', ['01.02.2026'], { dateOrder: 'dmy' }, '2026-02-01'],
      ['price', ['1.250', '7'], { decimal: 'point' }, 1.25],
    ] as const) {
      const flag = `${name === 'at' ? '--date-order' : '--decimal'} ${Object.values(options).join()}`
      await assert.rejects(
        column(name, cells),
        new RegExp(`line 2: .* ambiguous.*${flag} for ${value}`),
      )
      const { values } = await column(name, cells, { ...options, accept: ['short-years'] })
      assert.equal(values[0], value)
    }
    assert.match((await column('price', ['19.99'], { decimal: 'comma' })).errors, /does not fit/)
  })

  it('reads 1.250 by its column, or else by the other columns of numbers', async () => {
    const priceOf = async (text: string) =>
      ((await load(text)).documents['é:a'] as { price: number } | undefined)?.price
    assert.equal(await priceOf(`id;price\na;1.250\n${'b;7\n'.repeat(100)}c;19,99\nd;0,5\n`), 1250)
    assert.equal(await priceOf('id;price;place.lon\na;1.250;13,4\n'), 1250)
    assert.equal(await priceOf('id;price;place.lon\na;1.250;13,4\nb;2.5;1\n'), 1.25)
    for (const text of ['id,price,sizes\na,1.250,\nb,1,"1,2"\n', 'id;price;zip\na;1.250;38,40\n'])
      await assert.rejects(load(text), /line 2: .*ambiguous/)
  })

  it('stops if a row beyond the look-ahead shows that earlier ones were misread', async () => {
    const text = `id;price;note\nx;0.5;\ny;0.7;\na;1.250;${'x'.repeat(8 << 20)}\nb;19,99;\n`
    await assert.rejects(load(text, { ignoreColumn: ['note'] }), /line 5: this row contradicts/)
  })

  it('reports the line of a fatal error among rows that are held back', async () => {
    await assert.rejects(load('id,price\na,1.25\nb,1\nc,"2\n'), /line 4: a quotation mark/)
  })

  it('applies the decimal mark to --json and --int', async () => {
    const cells = ['1.250', '19,99']
    await assert.rejects(column('n', cells, { json: true }), /line 2: .*--decimal comma for 1250$/)
    const given = await column('n', [...cells, '007'], {
      json: true,
      decimal: 'comma',
      accept: ['json-types'],
    })
    assert.deepEqual(given.values, [1250, 19.99, '007'])
    const counts = 'key;value\na;1.250\nb;3,00\n'
    await assert.rejects(read(counts, { int: true }), /line 2: .*--decimal/)
    const { pairs } = await read(counts, { int: true, decimal: 'comma' })
    assert.deepEqual(pairs, Object.entries({ a: 1250n, b: 3n }))
  })

  it('leaves an untyped cell alone unless it is a number with the given mark', async () => {
    const texts = ['555 123 456', '+49 301 234', '192.168.100.200', '1.2.3']
    for (const [decimal, cells, values] of [
      ['point', ['38,40', '1,250.5'], ['38,40', 1250.5]],
      ['comma', ['1.5', '1,250.5', '1 250,5'], [1.5, '1,250.5', 1250.5]],
    ] as const) {
      const result = await column('n', [...texts, ...cells], {
        json: true,
        decimal,
        accept: ['json-types'],
      })
      assert.deepEqual([result.values, result.errors], [[...texts, ...values], ''])
    }
  })

  it('reads the usual words for a missing value, but keeps them in text', async () => {
    const words = ['#N/A', 'NA', 'NaN', 'n/a', 'None', '#NV']
    for (const name of ['price', 'at', 'sold'])
      assert.deepEqual(
        (await column(name, words)).values,
        words.map(() => null),
      )
    assert.deepEqual(await column('zip', ['NA']), { values: ['NA'], errors: '', warnings: '' })
    assert.match((await column('price', ['-'])).errors, /--missing/)
    assert.deepEqual((await load('id,zip,price\na,-,-\n', { missing: ['-'] })).documents, {
      'é:a': { id: 'a', zip: null, price: null },
    })
  })

  it('reads \\N as null in any column, unless it is quoted', async () => {
    const { documents, errors } = await load('id,zip,n\na,\\N,\\N\nb,"\\N",\n\\N,x,y\n')
    assert.deepEqual(Object.values(documents), [
      { id: 'a', zip: null, n: null },
      { id: 'b', zip: '\\N', n: '' },
    ])
    assert.match(errors, /^line 4: the key is missing/)
  })

  it('refuses options that would have no effect', async () => {
    for (const options of [
      { decimal: 'comma' },
      { dateOrder: 'dmy' },
      { missing: ['-'] },
    ] as const) {
      await assert.rejects(read('key,value\n', options), /needs --collection/)
      await assert.rejects(load('{"id":1}', options), /for CSV and TSV only/)
    }
  })
})

describe('kvctl load: titles and totals', () => {
  it('does not take a row for the header', async () => {
    for (const text of [
      'state,code\nAlaska,AK\nIdaho,ID\nMaine,ME\n',
      'state,code\n\nIdaho,ID\nMaine,ME\n',
      'States\n,state,code\n0,Idaho,ID\n',
      'state;code;people\nAlaska;AK;7\nIdaho;ID;NA\nMaine;ME;1\n',
      'column\ttype\nid\tint\nname\ttext\n',
      'table;columns\nusers;name,id,age\n',
      'AF,4\nID,360\nIN,356\n',
      'word,count\n\nkey,5\ndoor,7\n',
      'field,type,2024\nid,int,yes\nname,text,no\n',
      '#state,code\nIdaho,ID\nMaine,ME\n',
      'Column name,Type,Comment\nid,int,Primary key\nname,varchar(20),\nmail,text,Not yet checked\n',
      ',code\nIdaho,ID\nMaine,ME\n',
      'state,code\nfirst,Idaho,ID\nsecond,Maine,ME\n',
    ]) {
      await assert.rejects(load(text), /looks like the header.*--key-column.*--header-line/s, text)
    }
    await assert.rejects(read('a,1\nb,2\nkey,value\nz,3\n'), /line 1 looks like the header/)
  })

  it('does not take a row for the header, whatever it has in place of a number', async () => {
    const [india, iran] = ['India,IN,7.0\n', 'Iran,IR,3.5\n']
    for (const name of ['2024', '2024 est.', 'growth']) {
      for (const cell of ['-2.1', '+2', '.5', '(2)', '$5', '<1', 'n/a', '..', '', 'no data']) {
        const row = `Indonesia,ID,${cell}\n`
        for (const rows of [india + row + iran, row + iran, india + row]) {
          const text = `country,code,${name}\n${rows}`
          await assert.rejects(load(text), /line 1 looks like the header/, text)
        }
      }
    }
  })

  it('skips several titles that are as wide as the header', async () => {
    for (const titles of [
      'Exported,2026-01-31\nRows,2\n',
      'Rows,2\nVersion,3\n',
      'By,Ada\nTeam,Sales\nOn,Monday\n',
    ]) {
      for (const value of ['x', '1']) {
        const { pairs, warnings } = await warned(`${titles}key,value\na,${value}\n`)
        assert.deepEqual(pairs, [['a', value]])
        assert.match(warnings, /^lines 1 to \d are skipped/)
      }
    }
    for (const text of [
      'Exported,2026-01-31\nRows,1\nid,name\nde,Germany\n',
      'Year,2026\nkey,name\nada,Ada\n',
    ])
      assert.equal(Object.keys((await load(text)).documents).length, 1, text)
    await assert.rejects(read('a,1\nb,2\nkey,value\n'), /line 1 looks like the header/)
  })

  it('skips titles, and says which', async () => {
    for (const [titles, skipped] of Object.entries({
      'Players,,\n,,\n': 'line 1 is',
      'Players, by team, 2026\n': 'line 1 is',
      '\n# a,b,c\nExported,2026-01-01\n': 'lines 2 to 3 are',
      'Exported,2026-01-01,Ada\nBy:,Ada,Sales\n': 'lines 1 to 2 are',
      'By,Ada,Sales\nOn,Monday,Noon\n\n': 'lines 1 to 2 are',
    })) {
      const { documents, warnings } = await load(`${titles}id,name,team\nada,Ada,red\n`)
      assert.deepEqual(Object.keys(documents), ['é:ada'])
      assert.match(warnings(), new RegExp(`^${skipped} skipped`))
    }
    assert.match((await load('Person,Score\nid,price\nada,1\n')).warnings(), /line 1 is skipped/)
    assert.match((await warned('By,Ada\nkey,value\na,b\n')).warnings, /line 1 is skipped/)
    assert.equal((await warned('sep=;\n\nkey;value\na;b\n')).warnings, '')
  })

  it('skips labels, comments and titles that are as wide as a header of words', async () => {
    for (const text of [
      'Customer number,Full name,City\nid,name,city\nk1,Ada,London\nk2,Bob,Paris\n',
      'Customer list,March,Sales\nID,Name,City\nk1,Ada,London\nk2,Bob,Paris\n',
      'Nummer,Name,Ort\nid,name,city\nC-1,Ada,London\nC-2,Bob,Paris\n',
      'Login,Town\nid,city\nada,London\nbob,Paris\n',
      'Full name,Customer number\nNom complet,Numéro\nname,id\nAda,k1\nBob,k2\n',
      '#exported by shop,version 2,utf8\nid,name,city\na,b,c\nd,e,f\n',
      '//source=shop,utf8\nid,name\na,b\nd,e\n',
      'Kunden, Stand März;;\nid;Name, Vorname;Ort\nk1;Muster, Max;Bonn\nk2;Beispiel, Eva;Ulm\n',
      'Kunden,Stand März;;\nid;Name,Vorname;Ort\nk1;Muster,Max;Bonn\nk2;Beispiel,Eva;Ulm\n',
      'Kunden, Stand März\nid\tName, Vorname\nk1\tMuster, Max\nk2\tBeispiel, Eva\n',
      'Customers, March\nid,"Name, first"\nk1,"Muster, Max"\nk2,"Beispiel, Eva"\n',
    ]) {
      const { documents, errors, warnings } = await load(text)
      assert.deepEqual([Object.keys(documents).length, errors], [2, ''], text)
      assert.match(warnings(), /^lines? 1 .*skipped/)
    }
  })

  it('takes the header from --header-line', async () => {
    const text = 'ID,4711\nid,name\nada,Ada\n'
    assert.deepEqual((await load(text, { headerLine: 2 })).documents, {
      'é:ada': { id: 'ada', name: 'Ada' },
    })
    await assert.rejects(load(text, { headerLine: 3 }), /line 3 is no header/)
  })

  it('reads a header with a wrapped name', async () => {
    const { documents, errors } = await load('"full\nname",id,price\nAda,a,1\nBob,b,x\n')
    assert.deepEqual(documents, { 'é:a': { 'full\nname': 'Ada', id: 'a', price: 1 } })
    assert.match(errors, /^line 4: /)
  })

  it('stops at a row whose label and sums make it a total', async () => {
    const withRows = (rest: string) => load(`id,name,price\nada,Ada,1\nbob,Bob,2\n${rest}\n`)
    for (const rest of ['Total,,3', 'SUMME:,,3\n,,', 'Grand Total,2,3', 'Subtotal,,3\ncy,Cy,4'])
      await assert.rejects(withRows(rest), /line 4: this row is a total/, rest)
    for (const rest of ['total,TotalEnergies,3', 'Total,,4', 'Total,,', 'Cy,,3', 'Mean,,1.5'])
      assert.equal((await withRows(rest)).errors, '', rest)
    for (const rows of [
      'host,db1\nport,5432\nHTTP_PROXY,',
      'used,1\nfree,2\ntotal,8',
      'count,5\ntotal,5',
      'a,0\nb,0\nsum,0',
    ]) {
      const { pairs, warnings } = await warned(`key,value\n${rows}\n`)
      assert.deepEqual([pairs, warnings], [rows.split('\n').map((it) => it.split(',')), ''])
    }
  })

  it('sums numbers in every spelling, rounded ones, and those of a group', async () => {
    for (const rows of [
      'a;1.250,50;1\nb;-0,25;2\nTotal;1.250,25;1,5',
      'a;$1,250;x\nb;$750;y\nTotal;$2,000;',
      'a; $ 1,000.50 ;\nb; $ (2.25);\nc;($1.00);\nTotal; $ 997.25 ;',
      'a;(1);\nb;(2);\nTotal;(3);',
      'a;33.3%;\nb;33.3%;\nc;33.3%;\nTotal;100.0%;',
      'a;1;\nred Total;1;\nb;2;\nc;3;\nblue Total;5;',
      'a;1;\nred Total;1;\nb;2;\nblue Total;2;\nGrand Total;3;',
    ]) {
      const line = rows.split('\n').length + 1
      const loading = read(`key;a;b\n${rows}\n`, { wholeRow: true })
      await assert.rejects(loading, new RegExp(`line ${line}: this row is a total`), rows)
    }
    const { rows } = await read('key,a,b,c\nx,1,5,5\ny,1,6,6\nTotal,2,7,7\n', { wholeRow: true })
    assert.equal(rows.length, 3)
  })
})
