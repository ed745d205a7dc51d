/** Line icons on a grid of 24 by 24. They are decorative: a text or label accompanies each. */
import type { VNode } from 'preact'

const CIRCLE = 'M12 3a9 9 0 1 0 0 18a9 9 0 0 0 0-18z'
const PATHS = {
  overview: 'M3 12h4l3-8 4 16 3-8h4',
  ring: `${CIRCLE}M12 8a4 4 0 1 0 0 8a4 4 0 0 0 0-8zM12 3v5M19.8 16.5 15.5 14M4.2 16.5 8.5 14`,
  nodes: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01',
  data: 'M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0',
  collections: 'M4 6h.01M4 12h.01M4 18h.01M9 6h11M9 12h8M9 18h5',
  conflicts: 'M12 21v-8L6 7V3M12 13l6-6V3M3 6l3-3 3 3M15 6l3-3 3 3',
  good: `${CIRCLE}M8 12.5l3 3 5-6`,
  warning: 'M12 4 2.5 20h19zM12 10v4M12 17h.01',
  bad: `${CIRCLE}M9 9l6 6M15 9l-6 6`,
  lock: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  check: 'M5 13l4 4L19 7',
  light:
    'M12 8a4 4 0 1 0 0 8a4 4 0 0 0 0-8zM12 2v2M12 20v2M2 12h2M20 12h2M5 5l1.5 1.5M17.5 17.5 19 19M5 19l1.5-1.5M17.5 6.5 19 5',
  dark: 'M20 14.5A8.5 8.5 0 0 1 9.5 4a8.5 8.5 0 1 0 10.5 10.5z',
  plus: 'M12 5v14M5 12h14',
  minus: 'M5 12h14',
  left: 'M15 5l-7 7 7 7',
  right: 'M9 5l7 7-7 7',
  down: 'M5 9l7 7 7-7',
  close: 'M6 6l12 12M18 6 6 18',
}

export type IconName = keyof typeof PATHS

export function Icon({ name }: { readonly name: IconName }): VNode {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  )
}

export function IconButton(props: {
  readonly icon: IconName
  readonly label: string
  readonly onClick: () => void
  readonly disabled?: boolean
}): VNode {
  const { icon, label, onClick, disabled = false } = props
  return (
    <button
      type="button"
      class="icon-button"
      aria-label={label}
      title={label}
      {...{ onClick, disabled }}
    >
      <Icon name={icon} />
    </button>
  )
}
