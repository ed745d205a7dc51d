/** The Ring page. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { RING_TOKENS, type Ring } from '../../api/cluster.ts'
import { useApi } from '../lib/api.ts'
import { LIVE, type PageProps } from '../lib/page.ts'
import { Events, Moves } from '../parts/activity.tsx'
import { Card, Choice, Empty, Loaded } from '../parts/basics.tsx'
import { IconButton } from '../parts/icon.tsx'
import { Tour } from '../parts/tour.tsx'
import { Controls, stateOf, type RingState } from '../ring/controls.ts'
import { Legend, NodeList } from '../ring/legend.tsx'
import { arcAt, RingCanvas } from '../ring/ring-canvas.tsx'
import { ShardCard } from '../ring/shard-card.tsx'
import { isWhole, middleOf, WHOLE_RING } from '../ring/view.ts'

/** Faster than other pages, because an election or a small move takes about a second. */
const REFRESH = { everyMs: 500, subject: 'ring' }
const COLORINGS = [
  ['leader', 'Leader'],
  ['load', 'Load'],
  ['size', 'Size'],
] as const

export function RingPage({ query, setup }: PageProps): VNode {
  const state = stateOf(query)
  const reply = useApi('ring', { ...state.view }, REFRESH)
  return (
    <Loaded reply={reply}>
      {(ring) => (
        <RingLayout ring={ring} state={state}>
          <Tour steps={setup.tour.filter(({ page }) => page === 'ring')} page="ring" />
        </RingLayout>
      )}
    </Loaded>
  )
}

function RingLayout(props: {
  readonly ring: Ring
  readonly state: RingState
  readonly children: VNode
}): VNode {
  const { ring, state } = props
  const { coloring, shard } = state
  const [node, setNode] = useState(0)
  const detail = useApi('shard', { shard }, { ...LIVE, isPaused: shard === undefined })
  const selected =
    ring.arcs.find((arc) => String(arc.shard) === shard) ??
    arcAt(ring, detail.data && middleOf(detail.data.arc))
  const controls = new Controls(ring, selected)
  return (
    <div class="ring-page">
      <Card
        title="Shards on the hash ring"
        aside={<Toolbar state={state} controls={controls} />}
        class="ring-card"
      >
        <RingCanvas
          {...{ ring, coloring, selected, node }}
          onPick={(arc) => controls.pick(arc)}
          onKeyDown={(event) => controls.onKeyDown(event)}
        />
        <Legend {...{ ring, coloring }} />
      </Card>
      <div class="stack">
        <div aria-live="polite" class="visually-hidden">
          {shard !== undefined && `Shard ${shard} is selected`}
        </div>
        {shard !== undefined && (
          <ShardCard
            shard={shard}
            reply={detail}
            onClose={() => controls.change({ shard: undefined })}
          />
        )}
        <NodeList ring={ring} highlighted={node} onHighlight={setNode} />
        <Changes ring={ring} />
        {props.children}
      </div>
    </div>
  )
}

function Toolbar({
  state,
  controls,
}: {
  readonly state: RingState
  readonly controls: Controls
}): VNode {
  const { view, coloring } = state
  return (
    <>
      <Choice
        label="Color by"
        options={COLORINGS}
        value={coloring}
        onChange={(chosen) => controls.change({ coloring: chosen })}
      />
      <div class="zoom" role="group" aria-label="Zoom">
        <IconButton
          icon="left"
          label="Pan to lower tokens"
          disabled={view.from === 0}
          onClick={() => controls.pan(-1)}
        />
        <IconButton
          icon="right"
          label="Pan to higher tokens"
          disabled={view.to === RING_TOKENS}
          onClick={() => controls.pan(1)}
        />
        <IconButton
          icon="ring"
          label="Show the whole ring"
          disabled={isWhole(view)}
          onClick={() => controls.change({ view: WHOLE_RING })}
        />
        <IconButton
          icon="minus"
          label="Zoom out"
          disabled={isWhole(view)}
          onClick={() => controls.zoom(-1)}
        />
        <IconButton icon="plus" label="Zoom in" onClick={() => controls.zoom(1)} />
      </div>
    </>
  )
}

function Changes({ ring: { changes } }: { readonly ring: Ring }): VNode {
  const { data, failure } = useApi('work', {}, LIVE)
  return (
    <Card title="Live changes" class="live-changes">
      {data && !failure && <Moves work={data} />}
      {changes.length > 0 ? (
        <Events label="Live changes" events={changes} />
      ) : (
        <Empty>Elections and replica moves appear here as they happen.</Empty>
      )}
    </Card>
  )
}
