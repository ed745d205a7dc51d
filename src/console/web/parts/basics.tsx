/** Small building blocks of all pages. */
import type { ComponentChildren, RefObject, VNode } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Reply } from '../../api/routes.ts'
import { capitalized } from '../lib/format.ts'
import { nodeColor } from '../lib/theme.ts'
import { Icon, IconButton, type IconName } from './icon.tsx'

export type Tone = 'good' | 'warning' | 'bad' | 'info' | 'neutral'

const COPIED_MS = 1500

export function Card(props: {
  readonly title: ComponentChildren
  readonly aside?: ComponentChildren
  readonly class?: string
  /** For a card that the user has opened. When this changes, it gets the focus and is in view. */
  readonly openedBy?: string | undefined
  readonly onEscape?: () => void
  readonly children: ComponentChildren
}): VNode {
  const card = useOpened(props.openedBy)
  return (
    <section
      ref={card}
      class={`card ${props.class ?? ''}`}
      tabIndex={props.openedBy === undefined ? undefined : -1}
      onKeyDown={({ key }) => key === 'Escape' && props.onEscape?.()}
    >
      <header>
        <h2>{props.title}</h2>
        {props.aside !== undefined && <div class="aside">{props.aside}</div>}
      </header>
      {props.children}
    </section>
  )
}

/** In a narrow window, a card opens below the list from which it was chosen. */
function useOpened(openedBy: string | undefined): RefObject<HTMLElement | null> {
  const card = useRef<HTMLElement>(null)
  useLayoutEffect(() => {
    const element = card.current
    if (openedBy === undefined || element === null) return
    element.focus({ preventScroll: true })
    // The page can scroll far enough only once the content has arrived.
    const observer = new ResizeObserver(() => {
      const { top } = element.getBoundingClientRect()
      if (top < 0 || top > innerHeight / 2) element.scrollIntoView()
      if (element.querySelector('.loading') === null) observer.disconnect()
    })
    observer.observe(element)
    return () => observer.disconnect()
  }, [openedBy])
  return card
}

/** A key in a list. It wraps, and a very long one is whole in its tooltip. */
export function KeyName({ name }: { readonly name: string }): VNode {
  return (
    <code class="key-name" title={name}>
      {name}
    </code>
  )
}

/** A null link means that there is no such page. A `disabled` button would lose the focus. */
export function Pager(props: {
  readonly label: string
  readonly links: Readonly<Record<'First' | 'Previous' | 'Next', string | null>>
  /** Until a page arrives, its neighbors are not known. */
  readonly isLoading: boolean | undefined
}): VNode {
  const links = props.isLoading ? { ...props.links, Previous: null, Next: null } : props.links
  return (
    <nav class="pager" aria-label={props.label}>
      <span role="status">{props.isLoading && 'Loading…'}</span>
      {Object.entries(links).map(([text, link]) => (
        <button
          type="button"
          class="button"
          aria-disabled={link === null}
          onClick={() => link !== null && location.assign(link)}
        >
          {text}
        </button>
      ))}
    </nav>
  )
}

export function Badge(props: { readonly tone: Tone; readonly children: ComponentChildren }): VNode {
  return <span class={`badge ${props.tone}`}>{props.children}</span>
}

export function NodeName({ id }: { readonly id: number }): VNode {
  return (
    <span class="node-name">
      <i style={{ background: nodeColor(id) }} />
      Node {id}
    </span>
  )
}

/** A bar that illustrates the figure beside it. */
export function Meter(props: { readonly share: number; readonly color?: string }): VNode {
  const width = `${Math.min(100, 100 * (props.share || 0))}%`
  return (
    <span class="meter" aria-hidden="true">
      <i style={{ width, background: props.color ?? 'var(--accent)' }} />
    </span>
  )
}

/** A shell command with a button that copies it. */
export function Command({ text }: { readonly text: string }): VNode {
  const [isCopied, setCopied] = useState(false)
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text)
    setCopied(true)
    setTimeout(() => setCopied(false), COPIED_MS)
  }
  return (
    <div class="command">
      <code>{text}</code>
      <IconButton
        icon={isCopied ? 'check' : 'copy'}
        label={isCopied ? 'Copied' : 'Copy the command'}
        // If the browser denies access to the clipboard, the text can still be selected.
        onClick={() => void copy().catch(() => undefined)}
      />
    </div>
  )
}

/** Explains why there is nothing to show. */
export function Empty(props: {
  readonly icon?: IconName
  readonly title?: string
  readonly command?: string | undefined
  readonly children: ComponentChildren
}): VNode {
  return (
    <div class="empty">
      {props.icon && <Icon name={props.icon} />}
      {props.title && <strong>{props.title}</strong>}
      <p>{props.children}</p>
      {props.command && <Command text={props.command} />}
    </div>
  )
}

/** Shows a reply's data, or else its failure, or else that it is loading. */
export function Loaded<Data>(props: {
  readonly reply: Reply<Data>
  /** For a query of one node, whose silence has the code `NO_QUORUM` even if there is a quorum. */
  readonly hidesCode?: boolean
  readonly children: (data: Data) => ComponentChildren
}): VNode {
  const { data, failure } = props.reply
  if (data !== undefined) return <>{props.children(data)}</>
  if (failure === undefined) return <p class="empty loading">Loading…</p>
  const isDenied = failure.code === 'PERMISSION_DENIED'
  return (
    <Empty
      icon={isDenied ? 'lock' : 'warning'}
      title={isDenied ? 'Not permitted' : 'Not available'}
    >
      {capitalized(failure.message)}
      {props.hidesCode !== true && ` (${failure.code})`}
    </Empty>
  )
}

/** A table. A heading that starts with `>` belongs to a column of numbers. */
export function Table(props: {
  readonly label: string
  readonly headings: readonly string[]
  readonly class?: string
  readonly children: ComponentChildren
}): VNode {
  return (
    <div class={`table ${props.class ?? ''}`} role="group" aria-label={props.label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {props.headings.map((heading) => (
              <th scope="col" class={heading.startsWith('>') ? 'number' : ''}>
                {heading.replace(/^>/, '')}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{props.children}</tbody>
      </table>
    </div>
  )
}

export function Facts(props: {
  readonly facts: readonly (readonly [name: string, value: ComponentChildren])[]
}): VNode {
  return (
    <dl class="facts">
      {props.facts.map(([name, value]) => (
        <div>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

/** A choice among a few options. */
export function Choice<Value extends string | number>(props: {
  readonly label: string
  readonly options: readonly (readonly [Value, string])[]
  readonly value: Value
  readonly onChange: (value: Value) => void
}): VNode {
  return (
    <div class="choice" role="group" aria-label={props.label}>
      {props.options.map(([value, text]) => (
        <button
          type="button"
          aria-pressed={value === props.value}
          onClick={() => props.onChange(value)}
        >
          {text}
        </button>
      ))}
    </div>
  )
}
