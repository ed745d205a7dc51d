/**
 * Sets V8's optimising compiler up for a node (docs/decisions/0051). When load comes to a new node,
 * hundreds of functions become hot at once, and compiling them takes a quarter of two cores for
 * seconds. With a higher threshold those that run for every request go first.
 */
import { setFlagsFromString } from 'node:v8'

/** Bytecode that a function runs between two looks at how hot it is: three times V8's default. */
const INTERRUPT_BUDGET = 200_000

/** Call once, before the node's code has run. */
export function setUpCompiler(): void {
  // Later versions lack this flag, and would say so in the log.
  if (process.versions.node.startsWith('20.')) {
    setFlagsFromString(`--interrupt-budget=${INTERRUPT_BUDGET}`)
  }
}
