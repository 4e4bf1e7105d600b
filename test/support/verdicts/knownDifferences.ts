import type { JudgedServer } from '../../../src/engine/config/verdict/judge';
import type { Mismatch, VerdictCase } from './proveVerdicts';

/** A rejection that is left to the server, because a plan cannot predict it and it loses no data. */
interface KnownDifference {
  reason: string;
  holds: (server: ProvenServer) => boolean;
  isOne: (mismatch: Mismatch) => boolean;
}

type ProvenServer = Pick<JudgedServer, 'version' | 'clustered'>;

const knownDifferences: KnownDifference[] = [
  {
    reason: 'a cluster looks for servers with the tags of a placement only when it places a stream, as the plan says',
    holds: ({ clustered }) => clustered,
    isOne: ({ found }) => found.includes('no suitable peers for placement'),
  },
];

/** Filters out the known mismatches, and adds one for each known difference that no longer occurs. */
export function unknownDifferences(mismatches: readonly Mismatch[], server: ProvenServer): Mismatch[] {
  const known = knownDifferences.filter(({ holds }) => holds(server));
  const gone = known.filter(({ isOne }) => !mismatches.some(isOne));
  return [
    ...mismatches.filter((each) => !known.some(({ isOne }) => isOne(each))),
    ...gone.map(({ reason: change }) => ({ field: 'known', change, foreseen: 'a difference', found: 'none' })),
  ];
}

/**
 * Returns whether the server replies to a case's request at all. For a durable consumer with `direct` set, a cluster
 * looks up the leader of the wrong stream, so no server replies or creates the consumer.
 */
export function getsAnswer({ clustered }: ProvenServer, { kind, field }: VerdictCase): boolean {
  return !clustered || kind === 'stream' || field !== 'direct';
}
