import type { StreamListing } from '../../model';
import { listClosedStreams } from '../journal/closedStreams';
import { restoredNamesOf, withoutStreams, type RunStep } from '../journal/runSteps';
import { listRunSteps } from './plan/listRunSteps';
import type { PlannedStream, RestorePlan } from './plan/restorePlan';

/** The streams of a run. An interruption can leave no record of them. */
export interface RestoreOutline {
  /** The steps that restore the missing streams. */
  steps: RunStep[];
  /** The sequence at which each missing stream ends once it is complete, by its name on the server. */
  lastSequences: Record<string, string>;
  /** The steps for the existing streams. They choose no action, because nothing shows which of them the run has finished. */
  existingSteps: RunStep[];
}

/** Returns undefined if the plan changes no messages, or is a repair, which records its losses instead. */
export function outlineRestore(plan: RestorePlan): RestoreOutline | undefined {
  const missing = plan.streams.filter(({ action }) => action === 'restore');
  const existing = plan.streams.filter(({ action }) => action === 'replace' || action === 'merge');
  if (plan.isRepair || missing.length + existing.length === 0) return undefined;
  const listSteps = (streams: PlannedStream[]) =>
    listRunSteps({ ...plan, streams }).map((step): RunStep => ({ ...step, kind: 'restore', existing: 'fail' }));
  return {
    steps: listSteps(missing),
    lastSequences: Object.fromEntries(missing.map(({ name, expected }) => [name, expected.lastSeq])),
    existingSteps: listSteps(existing),
  };
}

/** Returns the steps that finish an interrupted restore. They merge a stream that has only a part of its backup. */
export function listFinishingSteps(
  { steps, lastSequences }: Omit<RestoreOutline, 'existingSteps'>,
  listing: StreamListing,
): RunStep[] {
  const closed = listClosedStreams(listing);
  const open = listing.streams.filter(({ config }) => !closed.has(config.name));
  const ends = new Map(Object.entries(lastSequences));
  const partial = new Set(
    open.flatMap(({ config, state }) => (state.lastSeq < BigInt(ends.get(config.name) ?? 0) ? config.name : [])),
  );
  const others = new Set(steps.flatMap(restoredNamesOf).filter((name) => !partial.has(name)));
  const mergeable = withoutStreams(steps, others).filter((step) => !('renameTo' in step));
  return [
    ...withoutStreams(steps, new Set(open.map(({ config }) => config.name))),
    ...mergeable.map((step) => ({ ...step, kind: 'restore' as const, existing: 'merge' as const })),
  ];
}
