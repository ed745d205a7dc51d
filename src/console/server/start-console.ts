/** Assembles the web console. See docs/operations/console.md. */
import type { Routes } from '../api/routes.ts'
import { clusterHandlers } from './cluster/handlers.ts'
import { dataHandlers } from './keys/handlers.ts'
import { readAssets } from './http/assets.ts'
import { serve, type ConsoleServer, type Handler } from './http/console-server.ts'
import type { Source } from './source.ts'

/**
 * Does not contact the cluster, so it also succeeds while the cluster is down.
 * @param assets the directory of the built browser part
 * @param port 0 = any free port
 */
export function startConsole(source: Source, assets: string, port: number): Promise<ConsoleServer> {
  const handlers: { readonly [Name in keyof Routes]: Handler<Routes[Name]> } = {
    ...clusterHandlers(source),
    ...dataHandlers(source),
  }
  // The shard map of a large cluster then arrives while the browser is still loading the scripts.
  const onPageLoad = (): void =>
    void handlers.identity(new URLSearchParams()).catch(() => undefined)
  return serve({ assets: readAssets(assets), handlers, onPageLoad }, port)
}
