/** A row of headline figures. */
import type { VNode } from 'preact'

type Figure = readonly [name: string, value: string, note: string, isAlarming: boolean]

export function FigureRow({ figures }: { readonly figures: readonly Figure[] }): VNode {
  return (
    <dl class="figures">
      {figures.map(([name, value, note, isAlarming]) => (
        <div class="card">
          <dt>{name}</dt>
          <dd class="figure">{value}</dd>
          <dd class={isAlarming ? 'alarming' : 'muted'}>{note}</dd>
        </div>
      ))}
    </dl>
  )
}
