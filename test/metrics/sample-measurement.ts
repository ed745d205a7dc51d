/** A measurement in which every labeled metric has a series, and every gauge its own value. */
import type { Measurement } from '../../src/metrics/measures.ts'
import { Meters } from '../../src/metrics/meters.ts'
import { createPools } from '../../src/server/flow/memory/pools.ts'
import { poolOptions } from '../flow/waiting.ts'

const POOLS = Object.keys(createPools({ memory: 2 ** 29, requestsMax: 2 ** 20 }, poolOptions()))

export function sampleMeasurement(): Measurement {
  return {
    meters: new Meters(),
    isReady: true,
    node: {
      version: '1.2.3',
      clusterVersion: 101,
      replicas: 102,
      leaders: 103,
      shards: 104,
      shardsWithoutLeader: 105,
      shardsUnderReplicated: 106,
      locksHeld: 107,
      outcomeBytes: 108,
      applyLagEntries: 109,
      closedLagSeconds: 110,
      sessions: 111,
      watches: 112,
      watchLagSeconds: 113,
      logBytes: 114,
      keyIndexRatio: 1,
      indexesBuilding: 2,
      indexBuiltRatio: 0.25,
      indexRowsWritten: 7,
      cacheBytes: 115,
      scanCacheBytes: { memory: 145, disk: 146 },
      diskFreeBytes: 116,
      diskTotalBytes: 117,
      diskReserveBytes: 1117,
      memoryBytes: 118,
      cpuBusy: 0.875,
      cpuSpare: 0.125,
      isShortOfCpu: true,
      memoryLimitBytes: 119,
      poolRatios: Object.fromEntries(POOLS.map((name) => [name, 0.5])),
      loadLevel: 144,
      clockOffsetSeconds: 120,
      peersUnreachable: 121,
      backupAgeSeconds: 122,
      backupProtectionRatio: 123,
      protectedAgeSeconds: 124,
      gcLagSeconds: 9124,
      backupsBroken: 143,
      nodes: { up: 125, suspect: 126, down: 127, draining: 128 },
      tasks: { running: 129, blocked: 130 },
      roundTripSeconds: { min: 131, median: 132, max: 133 },
    },
    keyspaces: [
      { id: 7, name: 'users', keys: 134, bytes: 135, historyBytes: 136, receiptBytes: 1136 },
    ],
    engine: { stallSeconds: 137, compactionDebtBytes: 138 },
    process: { logLinesDropped: 139, auditLinesDropped: 140, connectionsRejected: 141 },
    certificates: [{ of: 'certificate', secondsLeft: 142 }],
  }
}
