/**
 * Opens the audit log of this process according to its configuration, and raises an alarm while the
 * log cannot be written.
 */
import { messageOf } from '../../base/message-of.ts'
import { systemClock } from '../../base/clock.ts'
import { FatalError } from '../../base/errors.ts'
import { VERSION } from '../../base/version.ts'
import type { Config } from '../../config/config.ts'
import type { NetEvent } from '../../net/grpc/net-log.ts'
import { Audit } from '../services/admin/audit.ts'
import type { ProcessAlarm } from '../common/context/environment.ts'
import type { NodeLog } from '../../base/node-log.ts'
import { AuditFile } from './audit-file.ts'

export interface AuditLog {
  readonly audit: Audit
  /** Sets the node id for all later entries. */
  setNodeId(node: number): void
  alarms(): readonly ProcessAlarm[]
}

/**
 * Opens the audit log, and records the node's start with its settings. Returns undefined if
 * auditing is off.
 * @throws FatalError `bad-configuration` if the log is required and cannot be written
 */
export function openAuditLog(config: Config, log: NodeLog): AuditLog | undefined {
  const { auditFile: path, auditFileSize: bytesMax, auditFiles: filesMax, auditRequired } = config
  if (path === '') return undefined
  const file = new AuditFile({ path, bytesMax, filesMax })
  let reason = ''
  let node = config.nodeId ?? 0
  const audit = new Audit({
    node: () => node,
    clock: systemClock,
    append: (line) => file.append(line),
    required: auditRequired,
    failing: (error) => {
      reason = messageOf(error)
      log('error', 'the audit file cannot be written', { reason })
    },
  })
  const started = { version: VERSION, settings: config }
  const actor = { subject: 'node', address: '' }
  const isWritten = audit.write({ ...actor, action: 'start', target: started, outcome: 'ok' })
  if (!isWritten && auditRequired) {
    throw new FatalError('bad-configuration', `cannot write the audit file ${path}: ${reason}`)
  }
  return {
    audit,
    setNodeId: (id) => (node = id),
    alarms: () =>
      audit.hasWriteFailure
        ? [{ kind: 'audit', text: `its audit file cannot be written: ${reason}` }]
        : [],
  }
}

/**
 * Records the connections and calls that the network layer rejected, before any permission check.
 */
export function auditNetEvent(audit: Audit, event: NetEvent): void {
  const action = 'call a service of nodes'
  if (event.kind === 'not-a-node') {
    audit.denied({ subject: event.name, address: event.peer, action })
  } else if (event.kind === 'revoked-certificate') {
    const { peer: address, serial } = event
    audit.denied({ subject: 'node', address, action, target: { revoked: serial } })
  } else if (event.kind === 'handshake-failed') {
    const { peer: address, reason: target } = event
    audit.denied({ subject: '', address, action: 'connect', target })
  }
}
