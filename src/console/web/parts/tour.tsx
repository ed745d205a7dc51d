/** Suggests what to try on a local cluster. */
import type { VNode } from 'preact'
import type { TourStep } from '../../api/routes.ts'
import { capitalized } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { Card, Command } from './basics.tsx'

export function Tour(props: {
  readonly steps: readonly TourStep[]
  readonly page: string
}): VNode | null {
  if (props.steps.length === 0) return null
  return (
    <Card title="Try it" aside="Run these in another terminal">
      <ol class="tour">
        {props.steps.map(({ title, text, command, page }) => (
          <li class={command.includes('\n') ? 'wide' : ''}>
            <h3>{title}</h3>
            <p>
              {text} {page !== props.page && <a href={linkTo(page)}>Open {capitalized(page)}</a>}
            </p>
            {command !== '' && <Command text={command} />}
          </li>
        ))}
      </ol>
    </Card>
  )
}
