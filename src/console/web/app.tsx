/** The frame around all pages: navigation, the cluster's health, and connection problems. */
import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { Finding } from '../api/cluster.ts'
import type { Identity, Reply, Setup } from '../api/routes.ts'
import { CONSOLE_STOPPED, useApi } from './lib/api.ts'
import { capitalized, time } from './lib/format.ts'
import { linkTo, usePlace } from './lib/location.ts'
import { LIVE, SLOW, type PageProps } from './lib/page.ts'
import { chooseTheme, useTheme } from './lib/theme.ts'
import { CollectionsPage } from './pages/collections.tsx'
import { ConflictsPage } from './pages/conflicts.tsx'
import { DataPage } from './pages/data.tsx'
import { diagnosedHealth, HEALTH_TONES } from './pages/health.tsx'
import { NodesPage } from './pages/nodes.tsx'
import { OverviewPage } from './pages/overview.tsx'
import { RingPage } from './pages/ring.tsx'
import { Badge, Command, Empty } from './parts/basics.tsx'
import { Icon, IconButton } from './parts/icon.tsx'

const PAGES = [
  { name: 'overview', View: OverviewPage, needsObserve: true },
  { name: 'ring', View: RingPage, needsObserve: true },
  { name: 'nodes', View: NodesPage, needsObserve: true },
  { name: 'data', View: DataPage, needsObserve: false },
  { name: 'collections', View: CollectionsPage, needsObserve: false },
  { name: 'conflicts', View: ConflictsPage, needsObserve: false },
] as const

type Page = (typeof PAGES)[number]

export function App(): VNode {
  const place = usePlace()
  const page = PAGES.find(({ name }) => name === place.page) ?? PAGES[0]
  const title = capitalized(page.name)
  const setup = useApi('setup', {}, SLOW).data
  const identity = useApi('identity', {}, LIVE)
  const findings = useApi('findings', {}, { ...SLOW, isPaused: identity.data?.mayObserve !== true })
  const main = useRef<HTMLElement>(null)
  useEffect(() => {
    document.title = `${title} · RingKV`
    scrollTo(0, 0)
  }, [title])
  return (
    <div class="shell">
      <Sidebar current={page} version={setup?.version} onSkip={() => main.current?.focus()} />
      <main ref={main} tabIndex={-1}>
        <header class="top">
          <h1>{title}</h1>
          <Connection reply={identity} findings={findings.data ?? []} />
        </header>
        <Outage reply={identity} setup={setup} />
        <div class={identity.failure === undefined ? 'page' : 'page stale'}>
          {setup && identity.data && (
            <Content
              page={page}
              query={place.query}
              setup={setup}
              identity={identity.data}
              findings={findings}
            />
          )}
          {!identity.data && !identity.failure && <p class="empty loading">Connecting…</p>}
        </div>
      </main>
    </div>
  )
}

function Content({ page, ...props }: PageProps & { readonly page: Page }): VNode {
  if (props.identity.mayObserve || !page.needsObserve) return <page.View {...props} />
  return (
    <div class="card">
      <Empty icon="lock" title="Not permitted">
        This page needs the permission <code>observe</code>, which the user {props.identity.user}{' '}
        does not have. The keys that you may read are under <a href={linkTo('data')}>Data</a>.
      </Empty>
    </div>
  )
}

function Sidebar(props: {
  readonly current: Page
  readonly version: string | undefined
  readonly onSkip: () => void
}): VNode {
  const other = useTheme() === 'dark' ? 'light' : 'dark'
  return (
    <header class="sidebar">
      <button type="button" class="skip" onClick={props.onSkip}>
        Skip to the content
      </button>
      <p class="brand">
        <img src="icon.svg" alt="" /> RingKV
      </p>
      <nav aria-label="Pages">
        {PAGES.map(({ name }) => (
          <a href={linkTo(name)} aria-current={name === props.current.name ? 'page' : undefined}>
            <Icon name={name} /> {capitalized(name)}
          </a>
        ))}
      </nav>
      <div class="foot">
        <small>{props.version && `${props.version} · read-only`}</small>
        <IconButton
          icon={other}
          label={`Use the ${other} theme`}
          onClick={() => chooseTheme(other)}
        />
      </div>
    </header>
  )
}

function Connection(props: {
  readonly reply: Reply<Identity>
  readonly findings: readonly Finding[]
}): VNode {
  const { data, failure } = props.reply
  const summary = data?.summary
  const health = summary && diagnosedHealth(summary.health, props.findings)
  return (
    <div class="connection">
      {summary && (
        <span title={summary.clusterId}>
          Cluster <b>{summary.clusterId.slice(0, 12)}</b> via node {summary.reportedBy}
        </span>
      )}
      {data?.user && (
        <span>
          User <b>{data.user}</b>
        </span>
      )}
      <span role="status">
        {failure && <Badge tone="bad">Not connected</Badge>}
        {!failure && health && <Badge tone={HEALTH_TONES[health]}>{capitalized(health)}</Badge>}
      </span>
    </div>
  )
}

const OUTAGES: Readonly<Record<string, string>> = {
  [CONSOLE_STOPPED]:
    'The console has stopped. Start it again, and open the address that it prints.',
  UNAUTHENTICATED: 'The cluster rejects your credentials.',
  WRONG_CLUSTER: 'Another cluster responds at these addresses.',
}

function Outage(props: {
  readonly reply: Reply<Identity>
  readonly setup: Setup | undefined
}): VNode | null {
  const { failure, data, readAt } = props.reply
  if (failure === undefined) return null
  return (
    <div class="outage" role="alert">
      <Icon name="bad" />
      <div>
        <strong>{OUTAGES[failure.code] ?? 'The cluster is down or cannot be reached.'}</strong>
        <p>
          {data && readAt !== undefined && `This is the last known state, from ${time(readAt)}. `}
          {failure.code !== CONSOLE_STOPPED && 'The console keeps trying.'}
        </p>
        <small>{capitalized(failure.message)}</small>
        {props.setup && failure.code !== CONSOLE_STOPPED && (
          <Command text={props.setup.commands.status} />
        )}
      </div>
    </div>
  )
}
