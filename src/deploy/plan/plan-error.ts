/** The state of the hosts conflicts with the topology. The message gives the remedy. */
export class PlanError extends Error {
  override readonly name = 'PlanError'
}
