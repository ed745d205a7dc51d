/**
 * An order-independent digest of what a scan returns. A backup and its cluster compute it from
 * different sources, so that a comparison finds what an export has lost or altered.
 */
import { ByteWriter } from '../base/bytes.ts'
import type { Key } from '../base/ids.ts'
import { RowTally, type RowTotals } from './row-block.ts'
import { writeValue } from './value-codec.ts'
import type { Version } from './version.ts'

type Visible = Pick<Version, 'value' | 'timestamp' | 'expiry' | 'author'>

export class ScanDigest {
  private readonly tally = new RowTally()
  private readonly writer = new ByteWriter()

  /** Adds a live key. */
  add(key: Key, { value, timestamp, expiry, author }: Visible): void {
    const { writer } = this
    writer.reset().latin1(key).varint(timestamp).varint(expiry).bytes(Buffer.from(author))
    writeValue(writer, value!)
    this.tally.addRow(writer.view())
  }

  get totals(): RowTotals {
    return this.tally.totals
  }
}
