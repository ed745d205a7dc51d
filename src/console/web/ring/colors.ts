/** What the colors on the ring mean. */
import type { Arc, Ring, ShardState } from '../../api/cluster.ts'
import type { Tone } from '../parts/basics.tsx'

export type Coloring = 'leader' | 'load' | 'size'

export const STATE_TONES: Readonly<Record<ShardState, Tone>> = {
  healthy: 'good',
  moving: 'info',
  'under-replicated': 'warning',
  unknown: 'neutral',
  leaderless: 'bad',
  unavailable: 'bad',
}

/** A scale from low to high whose colors all contrast with dark text. */
export const HEAT = ['#b9d3ee', '#8fd0c8', '#c5dc7a', '#f7cf5c', '#f7a04f', '#f2705b'] as const
export const UNKNOWN_COLOR = '#b4b8bf'

export function measureOf(arc: Arc, coloring: Coloring): number | null {
  return coloring === 'load' ? arc.load : arc.bytes
}

export function peakOf({ arcs }: Ring, coloring: Coloring): number {
  return Math.max(0, ...arcs.map((arc) => measureOf(arc, coloring) ?? 0))
}

export function heatColor(value: number | null, peak: number): string {
  if (value === null) return UNKNOWN_COLOR
  return HEAT[Math.round((peak === 0 ? 0 : value / peak) * (HEAT.length - 1))]!
}
