import type { RestorePoint } from '../restorePoint';
import type { StreamSample } from '../streamSample';
import type { TimedState } from './compareStates';
import type { Deployment } from './deployment';
import type { StreamFinding, StreamObservation } from './records';

/** A backup, or a connected command that reads the live state. */
export interface Run {
  /** Start time in milliseconds since 1970. */
  started: number;
  /** Undefined for a set without a verdict. */
  deployment: Deployment | undefined;
  /** Patterns of the streams that applications routinely purge or recreate. */
  expectResets?: readonly string[] | undefined;
  /** Present if the run is being judged now, so that no recorded verdict applies to it. */
  isNew?: true;
}

/** The state of a stream as a run saw it. */
export interface Sighting extends Omit<TimedState, 'sample'> {
  /** Undefined if the stream existed, but its state is unknown. */
  sample: StreamSample | undefined;
  /** Whether the state can only prove that the stream survived, because the run saved no messages. */
  isConfigurationOnly?: boolean;
}

/** An event in the life of a stream. */
export type Step =
  | (Sighting & { kind: 'sighting'; run: Run; point?: RestorePoint })
  | { kind: 'absence'; time: number; run: Run }
  | { kind: 'awaited'; time: number; target: Deployment }
  | { kind: 'lossySalvage'; time: number }
  | { kind: 'observation'; time: number; observation: StreamObservation }
  | { kind: 'finding' | 'restoration'; time: number; finding: StreamFinding };

/** At the same time, a recorded reset precedes the state that revealed it. */
const stepOrder: Readonly<Record<Step['kind'], number>> = {
  awaited: 0,
  finding: 0,
  restoration: 1,
  sighting: 2,
  absence: 2,
  observation: 2,
  lossySalvage: 2,
};

/** Returns the steps in the order in which they are replayed. */
export function sortSteps(steps: readonly Step[]): Step[] {
  return steps.toSorted((a, b) => a.time - b.time || stepOrder[a.kind] - stepOrder[b.kind]);
}

/** Returns whether release 0.2.0 or an earlier one recorded a state, so that the rules of that release apply to it. */
export function isLegacy({ deployment }: Run): boolean {
  return deployment === undefined;
}
