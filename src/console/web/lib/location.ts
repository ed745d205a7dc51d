/** The page and its state are in the URL's fragment, as in `#/ring?shard=7`, so links work. */
import { useEffect, useState } from 'preact/hooks'
import { queryOf, type Parameters } from './api.ts'

export interface Place {
  readonly page: string
  readonly query: URLSearchParams
}

export function linkTo(page: string, parameters: Parameters = {}): string {
  const query = queryOf(parameters)
  return `#/${page}${query === '' ? '' : `?${query}`}`
}

export function usePlace(): Place {
  const [hash, setHash] = useState(location.hash)
  useEffect(() => {
    const update = (): void => setHash(location.hash)
    addEventListener('hashchange', update)
    update()
    return () => removeEventListener('hashchange', update)
  }, [])
  return placeOf(hash)
}

export function placeOf(hash: string): Place {
  const [, page, query] = /^#\/(\w*)(.*)$/.exec(hash) ?? []
  return { page: page || 'overview', query: new URLSearchParams(query) }
}
