/** A swap deletes a stream before it uploads the successor. These functions keep readers from taking that for a loss. */
import { hasPlaceholderSubject, isClosedUpload } from '../../config/names/pausedSubject';
import { hostnameOf } from '../../disk/owner';
import { BackupError, skipUnlessCanceled } from '../../errors';
import type { StreamConfig, StreamInfo, StreamListing } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { NextStep } from '../../nextStep';
import {
  describeSafetyBackup,
  findFence,
  guardsPlainRestore,
  isKnownAbandoned,
  tryParseFence,
  type FoundFence,
} from './fenceState';

/** Returns an error for each stream that is missing or paused behind a fence, by its name. */
export function listClosedStreams(listing: StreamListing): Map<string, BackupError> {
  const errors = new Map<string, BackupError>();
  for (const fence of listFences(listing)) {
    const { stream } = fence.state;
    const live = listing.streams.find(({ config }) => config.name === stream);
    if (mayBeClosed(live)) errors.set(stream, createFenceError(fence, live?.config));
  }
  return errors;
}

/** Returns the streams whose fence a plain restore has left, or is still using. */
export function findPlainRestores(listing: StreamListing): Set<string> {
  return new Set(listFences(listing).flatMap((fence) => (guardsPlainRestore(fence) ? fence.state.stream : [])));
}

/** Returns the streams whose closed upload a plain restore has left. A restore treats them as missing. */
export function listUploadsOfPlainRestores(listing: StreamListing): string[] {
  const fenced = findPlainRestores(listing);
  return listing.streams.flatMap((info) =>
    fenced.has(info.config.name) && isClosedUpload(info) ? info.config.name : [],
  );
}

/**
 * Returns the error of {@link listClosedStreams} for one stream. Sends no request for an open stream, and ignores a fence
 * that cannot be read.
 *
 * @param live Undefined if the stream does not exist.
 */
export async function findClosedStreamError(
  api: JetStreamApi,
  stream: string,
  live: StreamInfo | undefined,
): Promise<BackupError | undefined> {
  const fence = mayBeClosed(live) ? await findFence(api, stream).catch(skipUnlessCanceled) : undefined;
  return fence && createFenceError(fence, live?.config);
}

/** Returns the readable fences of a listing. The others do not reveal which stream they guard. */
export function listFences({ fences }: StreamListing): FoundFence[] {
  return [...(fences?.values() ?? [])].flatMap((config) => (config && tryParseFence(config)) ?? []);
}

/** Creates the error that names the operation behind a fence, its host, and the steps that resolve it. */
export function createFenceError(fence: FoundFence, live: StreamConfig | undefined): BackupError {
  const { stream, owner } = fence.state;
  const subject = `An operation on stream ${stream}${owner ? `, run on ${hostnameOf(owner)},` : ''}`;
  const text = isKnownAbandoned(fence)
    ? `${subject} did not finish.${describeSafetyBackup(fence)} Resolve it first.`
    : `${subject} is in progress or did not finish.${describeSafetyBackup(fence)} Wait for it, or resolve it.`;
  return new BackupError('changedMeanwhile', text, { steps: listResolutions(fence, live) });
}

function mayBeClosed(live: StreamInfo | undefined): boolean {
  return live === undefined || hasPlaceholderSubject(live.config);
}

function listResolutions({ state }: FoundFence, live: StreamConfig | undefined): NextStep[] {
  const { stream, phase, closed, safetyBackup } = state;
  const isIntact = closed !== undefined && live?.subjects?.includes(closed.pausedSubject) === true;
  // Any machine can resolve these, because no message is only in the safety backup.
  if (isIntact || safetyBackup === undefined)
    return [{ kind: 'resolve', stream, resolution: live && phase === 'original' ? 'roll-back' : 'finish' }];
  // The path ends with the folders of the context and the set, and may be that of another operating system.
  const location = safetyBackup.path.replace(/([\\/][^\\/]+){2}$/, '');
  return (['roll-back', 'finish'] as const).map((resolution) => {
    const goal = `${resolution.replace('-', ' ')} the operation on ${stream}, on the host ${safetyBackup.host}`;
    return { kind: 'resolve', stream, resolution, location, goal };
  });
}
