import type { StreamListing } from '../../model';
import { listClosedStreams } from '../journal/closedStreams';
import { restoredNamesOf, withoutStreams, type RunStep } from '../journal/runSteps';
import { listRunSteps } from './plan/listRunSteps';
import type { RestorePlan } from './plan/restorePlan';

/** The missing streams that a run restores. An interruption leaves no record of them. */
export interface MissingStreamRestore {
  steps: RunStep[];
  /** The sequence at which each stream ends once it is complete, by its name on the server. */
  lastSequences: Record<string, string>;
}

/** Returns undefined if the plan restores no missing stream, or is a repair. */
export function outlineMissingStreams(plan: RestorePlan): MissingStreamRestore | undefined {
  const streams = plan.isRepair ? [] : plan.streams.filter(({ action }) => action === 'restore');
  if (streams.length === 0) return undefined;
  return {
    steps: listRunSteps({ ...plan, streams }).map((step) => ({ ...step, kind: 'restore', existing: 'fail' })),
    lastSequences: Object.fromEntries(streams.map(({ name, expected }) => [name, expected.lastSeq])),
  };
}

/** Returns the steps that finish an interrupted restore. They merge a stream that has only a part of its backup. */
export function listFinishingSteps({ steps, lastSequences }: MissingStreamRestore, listing: StreamListing): RunStep[] {
  const closed = listClosedStreams(listing);
  const open = listing.streams.filter(({ config }) => !closed.has(config.name));
  const partial = new Set(
    open.flatMap(({ config, state }) => (state.lastSeq < BigInt(lastSequences[config.name] ?? 0) ? config.name : [])),
  );
  const others = new Set(steps.flatMap(restoredNamesOf).filter((name) => !partial.has(name)));
  const mergeable = withoutStreams(steps, others).filter((step) => !('renameTo' in step));
  return [
    ...withoutStreams(steps, new Set(open.map(({ config }) => config.name))),
    ...mergeable.map((step) => ({ ...step, kind: 'restore' as const, existing: 'merge' as const })),
  ];
}
