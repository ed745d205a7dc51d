/** The diagnostics RPCs of the Admin service. */
import { invalid } from '../../../../base/errors.ts'
import type { wire } from '../../../../net/wire/protobuf.ts'
import type { Node } from '../../../node/node.ts'
import { listNodeMetrics, showHistory } from './history.ts'
import { Inspector } from './inspector.ts'
import { listSymptoms } from './symptoms.ts'
import {
  listConflicts,
  listHotKeys,
  listShardLoads,
  listSlowRequests,
  showShard,
} from './workload.ts'

const PROFILE_SECONDS_MAX = 20

export function diagnosticsMethods(node: Node) {
  const method =
    <In extends object, Out>(handle: (node: Node, request: In, inspector: Inspector) => Out) =>
    (request: In, timeoutMs: number): Out =>
      handle(node, request, new Inspector(node, request, timeoutMs))
  return {
    ListNodeMetrics: method(listNodeMetrics),
    ShowHistory: method(showHistory),
    ListSlowRequests: method(listSlowRequests),
    ListHotKeys: method(listHotKeys),
    ListConflicts: method(listConflicts),
    ListShardLoads: method(listShardLoads),
    ShowShard: method(showShard),
    ListSymptoms: method(listSymptoms),
    ListLogLines: method((_, request: wire.ListLogLinesRequest, inspector) =>
      inspector.queryOne(request.node, 'log', {}),
    ),
    ShowConfig: method((_, request: wire.ShowConfigRequest, inspector) =>
      inspector.queryOne(request.node, 'config', {}),
    ),
    ShowProfile: method(showProfile),
  }
}

function showProfile(
  _node: Node,
  { node, seconds }: wire.ShowProfileRequest,
  inspector: Inspector,
): Promise<wire.ShowProfileResponse.$Properties> {
  if (seconds < 1 || seconds > PROFILE_SECONDS_MAX)
    throw invalid(`a profile takes 1 to ${PROFILE_SECONDS_MAX} seconds`)
  return inspector.queryOne(node, 'profile', { seconds })
}
