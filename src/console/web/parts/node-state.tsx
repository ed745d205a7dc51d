/** How lists of nodes and the page of one node show a node. */
import type { VNode } from 'preact'
import { linkTo } from '../lib/location.ts'
import { Badge, NodeName, type Tone } from './basics.tsx'

/** A disk or memory that is fuller than this share is shown in red. */
export const ALARMING_SHARE = 0.9
const STATE_TONES: Readonly<Record<string, Tone>> = {
  up: 'good',
  down: 'bad',
  draining: 'info',
  drained: 'info',
}

export function NodeState({ state }: { readonly state: string }): VNode {
  return <Badge tone={STATE_TONES[state] ?? 'warning'}>{state}</Badge>
}

export function NodeLink({ id }: { readonly id: number }): VNode {
  return (
    <a href={linkTo('nodes', { node: id })}>
      <NodeName id={id} />
    </a>
  )
}
