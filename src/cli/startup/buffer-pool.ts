/**
 * Node.js cuts small buffers from pools of 64 KiB, and each keeps its whole pool in memory. A node
 * therefore copies what it keeps out of such a pool. With smaller pools, a value of 4 KiB or more
 * has its own memory from the start.
 */
export function useSmallBufferPools(): void {
  Buffer.poolSize = 8192
}
