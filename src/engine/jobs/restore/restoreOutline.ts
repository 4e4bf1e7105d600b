import { createHash } from 'node:crypto';
import { formatConfiguration } from '../../config/text/canonicalJson';
import type { StreamInfo, StreamListing } from '../../model';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { listClosedStreams } from '../journal/closedStreams';
import { restoredNamesOf, withoutStreams, type RunStep } from '../journal/runSteps';
import { listRunSteps } from './plan/listRunSteps';
import type { PlannedStream, RestorePlan, RestoreRequest } from './plan/restorePlan';

/** The streams of a run. An interruption can leave no record of them. */
export interface RestoreOutline {
  /** The steps that restore the missing streams. */
  steps: RunStep[];
  /** The sequence at which each missing stream ends once it is complete, by its name on the server. */
  lastSequences: Record<string, string>;
  /** The steps for the existing streams. They choose no action, because these streams can change at any time. */
  existingSteps: RunStep[];
  /** The action for each existing stream, and the state for which the user has confirmed it. */
  originals: Record<string, { existing: RestoreRequest['existing']; fingerprint: string }>;
}

/** The steps that finish an interrupted run. */
export interface RemainingSteps {
  steps: RunStep[];
  /** The existing streams whose steps choose no action. */
  unverified: string[];
}

/** Returns undefined if the plan changes no messages, or is a repair, which records its losses instead. */
export async function outlineRestore(plan: RestorePlan): Promise<RestoreOutline | undefined> {
  const missing = plan.streams.filter(({ action }) => action === 'restore');
  const existing = plan.streams.filter(({ action }) => action === 'replace' || action === 'merge');
  if (plan.isRepair || missing.length + existing.length === 0) return undefined;
  const listSteps = (streams: PlannedStream[]) =>
    listRunSteps({ ...plan, streams }).map((step): RunStep => ({ ...step, kind: 'restore', existing: 'fail' }));
  const originals = await mapYielding(existing, ({ name, merge, replaces, knownConfig: config }) => {
    const original = merge?.live ?? (replaces && config && { ...replaces, config });
    const request = plan.requests?.get(name);
    if (original === undefined || request === undefined) return [];
    return [[name, { existing: request.existing, fingerprint: computeFingerprint(original) }] as const];
  });
  return {
    steps: listSteps(missing),
    lastSequences: Object.fromEntries(missing.map(({ name, expected }) => [name, expected.lastSeq])),
    existingSteps: listSteps(existing),
    originals: Object.fromEntries(originals.flat()),
  };
}

/** Removes streams from an outline, by their names on the server. */
export function omitFromOutline(outline: RestoreOutline, names: ReadonlySet<string>): RestoreOutline {
  const omit = <T>(values: Record<string, T>) =>
    Object.fromEntries(Object.entries(values).filter(([name]) => !names.has(name)));
  return {
    steps: withoutStreams(outline.steps, names),
    lastSequences: omit(outline.lastSequences),
    existingSteps: withoutStreams(outline.existingSteps, names),
    originals: omit(outline.originals),
  };
}

/**
 * Returns the steps for all streams. An existing stream gets its action back only if it is still as it was planned. A restore by
 * another process can keep the creation time and the messages, so new messages do not show whether one has preceded them.
 *
 * @param listing Undefined if the streams cannot be checked.
 * @param mayChoose Whether a step may choose a replace or a merge.
 */
export function listRemainingSteps(
  outline: RestoreOutline,
  listing: StreamListing | undefined,
  mayChoose: boolean,
): RemainingSteps {
  const { existingSteps, originals } = outline;
  const finishing = listing === undefined ? outline.steps : listFinishingSteps(outline, listing);
  const withheld = mayChoose ? [] : finishing.filter(({ existing }) => existing === 'merge');
  const live = new Map(listing?.streams.map((info) => [info.config.name, info]));
  const confirmed = new Map(Object.entries(originals));
  const findAction = (name: string) => {
    const info = live.get(name);
    const original = confirmed.get(name);
    return mayChoose && info && original?.fingerprint === computeFingerprint(info) ? original.existing : 'fail';
  };
  // The action of a renamed stream would apply to another stream than the one that has its name in the backup.
  const steps = [...withheld, ...existingSteps].flatMap((step) =>
    step.kind === 'restore' && step.renameTo === undefined
      ? [...Map.groupBy(step.streams, findAction)].map(([existing, streams]) => ({ ...step, existing, streams }))
      : step,
  );
  const unverified = steps.flatMap((step) => (step.existing === 'fail' && !('renameTo' in step) ? step.streams : []));
  return {
    steps: [...finishing.filter((step) => !withheld.includes(step)), ...steps],
    unverified: unverified.filter((name) => listing === undefined || live.has(name)),
  };
}

/** A replace can continue at the same last sequence, so the fingerprint also has the number of messages and the last time. */
function computeFingerprint({ config, state, created }: Pick<StreamInfo, 'config' | 'state' | 'created'>): string {
  const parts = [created, state.lastSeq, state.lastTime, state.messages, formatConfiguration('stream', config)];
  return createHash('sha256').update(parts.join()).digest('base64');
}

/** Returns the steps that finish an interrupted restore. They merge a stream that has only a part of its backup. */
export function listFinishingSteps(
  { steps, lastSequences }: Pick<RestoreOutline, 'steps' | 'lastSequences'>,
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
