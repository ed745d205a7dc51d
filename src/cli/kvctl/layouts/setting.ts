/** Output layouts for cluster settings and changes to them. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'
import { formatBytes, formatSeconds } from '../../../syntax/units.ts'

export const SETTINGS: Layout<wire.SettingInfo.$Properties> = {
  columns: [
    { title: 'setting', text: ({ name }) => name ?? '' },
    { title: 'value', text: ({ name, value }) => settingText(name, value), right: true },
    { title: 'default', text: ({ name, initial }) => settingText(name, initial), right: true },
    {
      title: 'minimum',
      text: ({ name, least }) => settingText(name, least),
      right: true,
      wide: true,
    },
    {
      title: 'maximum',
      text: ({ name, greatest }) => settingText(name, greatest),
      right: true,
      wide: true,
    },
  ],
  data: ({ name, value, initial, least, greatest }) => ({ name, value, initial, least, greatest }),
  name: ({ name }) => name ?? '',
  empty: 'no settings',
}

export const SETTING_CHANGES: Layout<wire.SettingChange.$Properties> = {
  columns: [
    { title: 'setting', text: ({ name }) => name ?? '' },
    { title: 'from', text: ({ name, from }) => settingText(name, from), right: true },
    { title: 'to', text: ({ name, to }) => settingText(name, to), right: true },
  ],
  data: ({ name, from, to }) => ({ name, from, to }),
  name: ({ name }) => name ?? '',
  empty: 'no changes: the settings already have these values',
}

/** The suffix of a setting's name gives its unit. */
export function unitOf(name: string): 'bytes' | 'ms' | undefined {
  if (name.endsWith('Bytes') || name.endsWith('Rate')) return 'bytes'
  return name.endsWith('Ms') ? 'ms' : undefined
}

function settingText(name: string | null | undefined, raw: number | null | undefined): string {
  const value = raw ?? 0
  const unit = unitOf(name ?? '')
  if (name === 'snapshotRate')
    return value === 0 ? "0 (each node's own)" : `${formatBytes(value)}/s`
  if (unit === 'bytes') return formatBytes(value)
  if (unit === undefined) return String(value)
  return value % 1000 === 0 && value > 0 ? formatSeconds(value / 1000) : `${value} ms`
}
