/**
 * Draws the ring. From the outside in: a line that marks shards that need attention, the band of
 * shards, and the tracks of replicas. A small cluster has one track per node, and a large one a
 * track per replica.
 */
import type { Arc, Ring } from '../../api/cluster.ts'
import { nodeColor, themeColor } from '../lib/theme.ts'
import { heatColor, measureOf, peakOf, type Coloring } from './colors.ts'
import { angleOf } from './view.ts'

/** Radii, as shares of half the canvas. */
export const RADII = { state: 0.965, band: 0.92, bandInside: 0.765, tracks: 0.735, hole: 0.44 }
export const NODE_TRACKS_MAX = 10
const TRACK_WIDTH_MAX = 0.072
/** Minimum length of an arc that is labeled with its shard, in pixels per digit. */
const DIGIT_PIXELS = 13
const LABEL_COLOR = '#0b1020'

export interface Scene {
  readonly ring: Ring
  readonly coloring: Coloring
  readonly selected: Arc | undefined
  readonly pointed: Arc | undefined
  /** Dims everything that does not belong to this node; 0 = none. */
  readonly node: number
  /** How recently each shard has changed, from 1 down to 0. */
  readonly freshness: (arc: Arc) => number
}

/** Draws around the origin, in CSS pixels. */
export class Painter {
  private readonly context: CanvasRenderingContext2D
  private readonly radius: number
  private readonly scene: Scene
  private readonly upNodes: ReadonlySet<number>
  private readonly colors = {
    track: themeColor('sunken'),
    dead: themeColor('faint'),
    outline: themeColor('text'),
    moving: themeColor('blue'),
    'under-replicated': themeColor('amber'),
    unknown: themeColor('faint'),
    leaderless: themeColor('red'),
    unavailable: themeColor('red'),
  }

  constructor(context: CanvasRenderingContext2D, radius: number, scene: Scene) {
    this.context = context
    this.radius = radius
    this.scene = scene
    this.upNodes = new Set(scene.ring.nodes.filter(({ isUp }) => isUp).map(({ id }) => id))
  }

  draw(): void {
    const { ring, coloring, selected, pointed } = this.scene
    const peak = peakOf(ring, coloring)
    for (const arc of ring.arcs) this.drawShard(arc, peak)
    this.drawTracks()
    if (pointed !== undefined) this.outline(pointed, 0.45)
    if (selected !== undefined) this.outline(selected, 1)
  }

  private drawShard(arc: Arc, peak: number): void {
    const { coloring, node, freshness } = this.scene
    const leaderColor = this.colorOf(arc.leader)
    const color = coloring === 'leader' ? leaderColor : heatColor(measureOf(arc, coloring), peak)
    const alpha = node === 0 || node === arc.leader ? 1 : 0.2
    const fresh = freshness(arc)
    if (fresh > 0) this.fill(arc, RADII.band, 1, color, 0.5 * fresh)
    this.fill(arc, RADII.bandInside, RADII.band, color, alpha)
    if (arc.state !== 'healthy') {
      this.fill(arc, RADII.state - 0.022, RADII.state, this.colors[arc.state], 1)
    }
    if (arc.count === 1) this.label(arc, alpha)
  }

  private drawTracks(): void {
    const { arcs, nodes } = this.scene.ring
    const isByNode = nodes.length <= NODE_TRACKS_MAX
    const count = isByNode ? nodes.length : Math.max(...arcs.map((arc) => arc.replicas.length))
    const width = Math.min(TRACK_WIDTH_MAX, (RADII.tracks - RADII.hole) / count)
    for (const arc of arcs) {
      for (let track = 0; track < count; track++) {
        const outside = RADII.tracks - track * width
        const inside = outside - width * 0.72
        const replica = isByNode
          ? arc.replicas.find(({ node }) => node === nodes[track]!.id)
          : arc.replicas[track]
        this.fill(arc, inside, outside, this.colors.track, 1)
        if (replica === undefined) continue
        const { node, isLearner } = replica
        const color = this.colorOf(node)
        const dimming = [0, node].includes(this.scene.node) ? 1 : 0.15
        if (isLearner) this.stroke(arc, inside, outside, color, dimming, [4, 3])
        else this.fill(arc, inside, outside, color, (node === arc.leader ? 1 : 0.38) * dimming)
      }
    }
  }

  private colorOf(node: number): string {
    return this.upNodes.has(node) ? nodeColor(node) : this.colors.dead
  }

  private anglesOf({ start, end }: Arc): [number, number] {
    return [angleOf(this.scene.ring, start), angleOf(this.scene.ring, end)]
  }

  /** The outline of a sector, with a gap to its neighbors if it is wide enough. */
  private trace(arc: Arc, inside: number, outside: number): void {
    const { context, radius } = this
    const [from, to] = this.anglesOf(arc)
    const pixels = (to - from) * radius
    const gap = pixels < 5 ? 0 : Math.min(1.5, pixels / 14)
    const [inner, outer] = [inside * radius, outside * radius]
    context.beginPath()
    context.arc(0, 0, outer, from + gap / outer, Math.max(to - gap / outer, from + 1 / outer))
    context.arc(0, 0, inner, Math.max(to - gap / inner, from + 1 / inner), from + gap / inner, true)
    context.closePath()
  }

  private fill(arc: Arc, inside: number, outside: number, color: string, alpha: number): void {
    this.trace(arc, inside, outside)
    Object.assign(this.context, { fillStyle: color, globalAlpha: alpha }).fill()
  }

  private stroke(
    arc: Arc,
    inside: number,
    outside: number,
    color: string,
    alpha: number,
    dashes: number[] = [],
  ): void {
    this.trace(arc, inside, outside)
    this.context.setLineDash(dashes)
    Object.assign(this.context, { strokeStyle: color, globalAlpha: alpha, lineWidth: 2 }).stroke()
  }

  private outline(arc: Arc, alpha: number): void {
    this.stroke(arc, RADII.bandInside, RADII.band, this.colors.outline, alpha)
  }

  private label(arc: Arc, alpha: number): void {
    const { context } = this
    const [from, to] = this.anglesOf(arc)
    const distance = ((RADII.band + RADII.bandInside) / 2) * this.radius
    const text = String(arc.shard)
    if ((to - from) * distance < 6 + DIGIT_PIXELS * text.length) return
    const angle = (from + to) / 2
    Object.assign(context, { textAlign: 'center', textBaseline: 'middle', globalAlpha: alpha })
    context.fillStyle = LABEL_COLOR
    const room = (RADII.band - RADII.bandInside) * this.radius - 4
    context.fillText(text, distance * Math.cos(angle), distance * Math.sin(angle), room)
  }
}
