/** Runs one step of a CA rotation; see certificates/rotation.ts. */
import type { TlsMaterial } from '../../security/tls-options.ts'
import type { CertificateFolder } from '../certificates/folder.ts'
import { Rotation, type AuthorityFiles } from '../certificates/rotation.ts'
import type { Host, Topology } from '../topology/topology.ts'
import { planCertificates, type CertificateOf } from './certificate-plan.ts'
import type { States } from './host-state.ts'

/** Installs the certificates on all hosts and waits until every running node presents them. */
export type Distribute = (certificateOf: CertificateOf) => Promise<void>

export type RotationStep = 1 | 2 | 3

/**
 * Determines the next step. A step is repeated if it was interrupted, or if a host lacks its files.
 * @param states the states of all hosts
 */
export function nextStep(
  topology: Topology,
  folder: CertificateFolder,
  states: States,
): RotationStep {
  const rotation = new Rotation(folder)
  const begun = rotation.startedStep()
  if (begun === 0) return 1
  if (rotation.unfinishedStep() === begun) return begun
  const lacks = (certificateOf: CertificateOf) => planCertificates(topology, states, certificateOf)
  const missing = lacks((host) => folder.of(host)).map(({ host }) => host)
  if (begun === 1) return missing.length > 0 ? 1 : 2
  // Some hosts may already have the files of step 3.
  const others = lacks((host) => trustingSigner(folder, rotation, host)).map(({ host }) => host)
  const isBehind = missing.some((host) => others.includes(host))
  return isBehind || !rotation.isSignedBySecond() ? 2 : 3
}

/**
 * Throws if a node does not load its files, in which case the next run repeats the step.
 * @param supplied the new CA; by default step 1 creates one
 */
export async function rotateAuthority(
  topology: Topology,
  folder: CertificateFolder,
  step: RotationStep,
  distribute: Distribute,
  supplied?: AuthorityFiles,
): Promise<void> {
  const rotation = new Rotation(folder)
  const current: CertificateOf = (host) => folder.of(host)
  if (supplied !== undefined && rotation.startedStep() > 0) rotation.checkSecond(supplied)
  if (step !== 3) rotation.setUnfinishedStep(step)
  if (step === 1) {
    if (rotation.startedStep() === 0) await rotation.trustSecond(topology.cluster.name, supplied)
    await distribute(current)
  } else if (step === 2) {
    // No node may present a certificate from the second CA before all nodes trust that CA.
    if (rotation.startedStep() === 1) await distribute(current)
    await rotation.signBySecond()
    await distribute(current)
  } else {
    // No node may distrust the first CA while any node still presents a certificate from it.
    await distribute(current)
    await distribute((host) => trustingSigner(folder, rotation, host))
    await rotation.retireFirst()
  }
  rotation.setUnfinishedStep(undefined)
}

function trustingSigner(
  folder: CertificateFolder,
  rotation: Rotation,
  host: Host,
): TlsMaterial | undefined {
  const certificate = folder.of(host)
  return certificate === undefined ? undefined : { ...certificate, ca: rotation.finalAuthorities() }
}
