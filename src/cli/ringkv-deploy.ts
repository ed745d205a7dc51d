#!/usr/bin/env node
/** `ringkv-deploy`: installs and manages a cluster over SSH. */
import { userInfo } from 'node:os'
import { buildProgram } from './deploy/program.ts'
import { endWith } from './kvctl/failure.ts'

const program = buildProgram({
  isTerminal: process.stdout.isTTY,
  isColored: process.stdout.isTTY && process.env['NO_COLOR'] === undefined,
  write: (content) => process.stdout.write(content),
  tell: (line) => process.stderr.write(`${line}\n`),
  user: process.env['SUDO_USER'] ?? userInfo().username,
})

try {
  await program.parseAsync()
} catch (error) {
  await endWith(error)
}
