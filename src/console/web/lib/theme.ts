/** The theme follows the system until the user chooses one. */
import { useEffect, useState } from 'preact/hooks'

export type Theme = 'light' | 'dark'

const STORAGE_KEY = 'ringkv-theme'
const systemIsDark = matchMedia('(prefers-color-scheme: dark)')
const listeners = new Set<(theme: Theme) => void>()

function apply(): void {
  const chosen = localStorage.getItem(STORAGE_KEY)
  const theme = (chosen === null ? systemIsDark.matches : chosen === 'dark') ? 'dark' : 'light'
  document.documentElement.dataset['theme'] = theme
  for (const listener of listeners) listener(theme)
}

systemIsDark.addEventListener('change', apply)
apply()

export function chooseTheme(theme: Theme): void {
  localStorage.setItem(STORAGE_KEY, theme)
  apply()
}

export function useTheme(): Theme {
  const [theme, setTheme] = useState(document.documentElement.dataset['theme'] as Theme)
  useEffect(() => {
    listeners.add(setTheme)
    return () => void listeners.delete(setTheme)
  }, [])
  return theme
}

/** The value of a color variable of styles/theme.css, for drawing on a canvas. */
export function themeColor(name: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim()
}

const NODE_COLORS = [
  ...['#4f7cf7', '#1fb6a3', '#a671f0', '#f08a4b', '#e569b0'],
  ...['#7fb83d', '#35b3e6', '#b59068', '#7d88c9', '#c9b22e'],
]

/** Colors repeat in a cluster of more than ten nodes. */
export function nodeColor(node: number): string {
  return NODE_COLORS[(node + NODE_COLORS.length - 1) % NODE_COLORS.length]!
}
