/**
 * A temporary directory that is deleted even if its owner is killed. A shell waits for the end of a
 * pipe, which comes when the owner and every process that inherited the pipe have closed it or
 * died, and then deletes the directory.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'

export interface CleanedDirectory {
  readonly path: string
  /** Every process that writes to the directory must inherit this stream. */
  readonly pipe: Socket
  /** Resolves when those processes have exited and the directory is gone. */
  remove(): Promise<void>
}

/** Neither the shell nor the pipe keeps this process alive. */
export async function createCleanedDirectory(prefix: string): Promise<CleanedDirectory> {
  const path = mkdtempSync(join(resolve(tmpdir()), prefix))
  // Detached, so that Ctrl-C and other signals to the owner's process group do not reach it.
  const shell = spawn('/bin/sh', ['-c', 'read line; command -p rm -rf -- "$1"', 'sh', path], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  })
  try {
    await once(shell, 'spawn')
  } catch (error) {
    rmSync(path, { recursive: true })
    throw error
  }
  const exited = new Promise((ended) => shell.once('exit', ended))
  const pipe = shell.stdin
  assert(pipe instanceof Socket, 'the pipe to a child process is a socket')
  shell.unref()
  pipe.unref()
  const remove = async (): Promise<void> => {
    shell.ref()
    // `end` would shut the pipe down for the other processes too.
    pipe.destroy()
    await exited
    // The shell may have been killed.
    rmSync(path, { recursive: true, force: true })
  }
  return { path, pipe, remove }
}
