/** Fetches from the console's server, and keeps the result up to date. */
import { useEffect, useState } from 'preact/hooks'
import type { Reply, Routes } from '../../api/routes.ts'

export type Parameters = Readonly<Record<string, string | number | undefined>>

export interface Refresh {
  /** Pause between fetches. The data is also fetched again when the window gets the focus. */
  readonly everyMs?: number
  /** A change of this value fetches again. */
  readonly revision?: number | string
  /** While this stays the same, the result for earlier parameters shows until the next arrives. */
  readonly subject?: string
  /** Do not fetch again on focus. */
  readonly isOnce?: boolean
  /** Do not fetch. */
  readonly isPaused?: boolean
}

export interface Fetched<Data> extends Reply<Data> {
  /** The reply is for earlier parameters or an earlier revision, and the next is on its way. */
  readonly isLoading?: boolean
}

interface Latest<Data> {
  readonly url: string
  readonly scope: string
  readonly revision: Refresh['revision']
  readonly reply: Reply<Data>
}

/** The failure code for a console whose server does not respond. */
export const CONSOLE_STOPPED = 'CONSOLE_STOPPED'
/** Data that is not polled is fetched again after one of these failures. */
const TRANSIENT = [
  ...['NO_QUORUM', 'DEADLINE', 'OVERLOADED', 'SHUTTING_DOWN', 'LOCKED'],
  ...['INDEX_BUILDING', 'INTERNAL', CONSOLE_STOPPED],
]
const RETRY_MS = 2000
/** A tab in the background polls this many times more slowly. */
const HIDDEN_FACTOR = 5

export function queryOf(parameters: Parameters): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined)
  return new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString()
}

async function fetchReply<Data>(url: string, signal: AbortSignal): Promise<Reply<Data>> {
  try {
    const response = await fetch(url, { signal })
    if (response.ok) return (await response.json()) as Reply<Data>
    return { failure: { code: CONSOLE_STOPPED, message: await response.text() } }
  } catch {
    return { failure: { code: CONSOLE_STOPPED, message: 'the console does not respond' } }
  }
}

/** Returns an empty reply until the first has arrived. */
export function useApi<Name extends keyof Routes>(
  name: Name,
  parameters: Parameters = {},
  { everyMs, revision, subject, isOnce = false, isPaused = false }: Refresh = {},
): Fetched<Routes[Name]> {
  const url = `api/${name}?${queryOf(parameters)}`
  const scope = subject ?? url
  const [latest, setLatest] = useState<Latest<Routes[Name]>>()
  useEffect(() => {
    if (isPaused) return
    const aborter = new AbortController()
    const { signal } = aborter
    let timer: number | undefined
    let isLoading = false
    const load = async (): Promise<void> => {
      if (isLoading) return
      clearTimeout(timer)
      isLoading = true
      const reply = await fetchReply<Routes[Name]>(url, signal)
      isLoading = false
      if (signal.aborted) return
      const isStopped = reply.failure?.code === CONSOLE_STOPPED
      setLatest((earlier) => {
        const kept = isStopped && earlier?.url === url ? earlier.reply : {}
        return { url, scope, revision, reply: { ...kept, ...reply } }
      })
      const isRetried = TRANSIENT.includes(reply.failure?.code ?? '')
      const pauseMs = everyMs ?? (isRetried ? RETRY_MS : undefined)
      if (pauseMs === undefined) return
      timer = setTimeout(() => void load(), pauseMs * (document.hidden ? HIDDEN_FACTOR : 1))
    }
    if (!isOnce) addEventListener('focus', () => void load(), { signal })
    void load()
    return () => {
      aborter.abort()
      clearTimeout(timer)
    }
  }, [url, everyMs, revision, isPaused])
  if (latest?.scope !== scope) return {}
  const isCurrent = isPaused || (latest.url === url && latest.revision === revision)
  return isCurrent ? latest.reply : { ...latest.reply, isLoading: true }
}
