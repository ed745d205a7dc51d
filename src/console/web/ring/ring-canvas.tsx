/** The ring as a canvas that responds to the pointer and the keyboard. */
import type { VNode } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { RING_TOKENS, type Arc, type Ring } from '../../api/cluster.ts'
import { bytes, count, counted, rate } from '../lib/format.ts'
import { useTheme } from '../lib/theme.ts'
import { useWidth } from '../lib/width.ts'
import type { Coloring } from './colors.ts'
import { Painter, RADII, type Scene } from './draw.ts'
import { isWhole, tokenAt } from './view.ts'

interface RingCanvasProps {
  readonly ring: Ring
  readonly coloring: Coloring
  readonly selected: Arc | undefined
  readonly node: number
  readonly onPick: (arc: Arc) => void
  readonly onKeyDown: (event: KeyboardEvent) => void
}

/** How long a shard glows after its leader or replicas have changed, in milliseconds. */
const GLOW_MS = 3000

export function RingCanvas(props: RingCanvasProps): VNode {
  const { ring, coloring, selected, node, onPick, onKeyDown } = props
  const canvas = useRef<HTMLCanvasElement>(null)
  const [token, setToken] = useState<number>()
  const [theme, size] = [useTheme(), useWidth(canvas)]
  const freshness = useFreshness(ring)
  const pointed = arcAt(ring, token)
  useLayoutEffect(() => {
    let frame = 0
    const render = (): void => {
      paint(canvas.current!, size, { ring, coloring, selected, pointed, node, freshness })
      if (ring.arcs.some((arc) => freshness(arc) > 0)) frame = requestAnimationFrame(render)
    }
    if (size > 0) render()
    return () => cancelAnimationFrame(frame)
  }, [ring, coloring, selected, pointed, node, theme, size])
  const tokenUnder = ({ offsetX, offsetY }: MouseEvent): number | undefined => {
    const [x, y] = [(2 * offsetX) / size - 1, (2 * offsetY) / size - 1]
    const distance = Math.hypot(x, y)
    return distance > RADII.hole && distance < 1 ? tokenAt(ring, x, y) : undefined
  }
  return (
    <div class="ring">
      <canvas
        ref={canvas}
        class={pointed ? 'pointing' : ''}
        role="application"
        aria-label="The hash ring. Arrow keys select a shard, plus and minus zoom, 0 shows the whole ring."
        tabIndex={0}
        onKeyDown={onKeyDown}
        onPointerMove={(event) => setToken(tokenUnder(event))}
        onPointerLeave={() => setToken(undefined)}
        onClick={(event) => {
          const arc = arcAt(ring, tokenUnder(event))
          if (arc !== undefined) onPick(arc)
        }}
      />
      <Center ring={ring} arc={pointed ?? selected} />
    </div>
  )
}

export function arcAt({ arcs }: Ring, token: number | undefined): Arc | undefined {
  return token === undefined
    ? undefined
    : arcs.find(({ start, end }) => token >= start && token < end)
}

function paint(canvas: HTMLCanvasElement, size: number, scene: Scene): void {
  // Setting the size also clears the canvas and its state.
  canvas.width = canvas.height = Math.round(size * devicePixelRatio)
  const context = canvas.getContext('2d')!
  context.scale(devicePixelRatio, devicePixelRatio)
  context.translate(size / 2, size / 2)
  context.font = `600 13px ${getComputedStyle(canvas).fontFamily}`
  new Painter(context, size / 2, scene).draw()
}

function useFreshness({ arcs }: Ring): Scene['freshness'] {
  const known = useRef(new Map<number, { state: string; changedAtMs: number }>())
  useMemo(() => {
    const entries = arcs.map(({ shard, leader, replicas }) => {
      const state = JSON.stringify([leader, replicas])
      const earlier = known.current.get(shard) ?? { state, changedAtMs: -Infinity }
      const changedAtMs = earlier.state === state ? earlier.changedAtMs : performance.now()
      return [shard, { state, changedAtMs }] as const
    })
    known.current = new Map(entries)
  }, [arcs])
  if (matchMedia('(prefers-reduced-motion: reduce)').matches) return () => 0
  return ({ shard }) => {
    const changedAtMs = known.current.get(shard)?.changedAtMs ?? -Infinity
    return Math.max(0, 1 - (performance.now() - changedAtMs) / GLOW_MS)
  }
}

function Center({ ring, arc }: { readonly ring: Ring; readonly arc: Arc | undefined }): VNode {
  const [title, ...lines] = arc === undefined ? describeRing(ring) : describeArc(arc)
  return (
    <p class="center">
      <b>{title}</b>
      {lines.map((line) => (
        <span>{line}</span>
      ))}
    </p>
  )
}

function describeRing(ring: Ring): string[] {
  const { shards, shardsInView, nodes, from, to } = ring
  if (isWhole(ring)) return [counted(shards, 'shard'), `on ${counted(nodes.length, 'node')}`]
  const zoom = count(Math.round(RING_TOKENS / (to - from)))
  return [counted(shardsInView, 'shard'), `of ${count(shards)}, zoomed ${zoom}×`]
}

function describeArc({ count: shards, shard, leader, state, load, bytes: size }: Arc): string[] {
  const figures = `${rate(load)} req/s · ${bytes(size)}`
  if (shards > 1) return [counted(shards, 'shard'), `each up to ${figures}`, 'click to zoom in']
  const unled = state === 'unavailable' ? 'no quorum' : 'no known leader'
  return [`Shard ${shard}`, leader === 0 ? unled : `led by node ${leader}`, figures]
}
