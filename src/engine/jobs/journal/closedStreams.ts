/** A swap deletes a stream before it uploads the successor. These functions keep readers from taking that for a loss. */
import { hasPlaceholderSubject, isClosedUpload } from '../../config/names/pausedSubject';
import { hostnameOf } from '../../disk/owner';
import { BackupError, skipUnlessCanceled } from '../../errors';
import type { StreamConfig, StreamInfo, StreamListing } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { NextStep } from '../../nextStep';
import { joinFirstNames } from '../../util/text/format';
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
  if (!guardsPlainRestore(fence) || isIntact(fence, live))
    return new BackupError('changedMeanwhile', text, { steps: listResolutions(fence, live) });
  // A plain restore has no record of its backup, so a resolution cannot repeat it.
  const steps: NextStep[] = [
    { kind: 'resolve', stream, resolution: 'finish', goal: `discard the upload of ${stream}, which leaves no stream` },
    createRestoreAgainStep([stream]),
  ];
  const effect = 'Resolving it discards its upload, so restore the stream again afterward.';
  return new BackupError('changedMeanwhile', `${text} ${effect}`, { steps });
}

/** Returns the step that restores streams whose interrupted upload is discarded. */
export function createRestoreAgainStep(streams: string[]): NextStep {
  return {
    kind: 'restore',
    streams,
    goal: `restore ${joinFirstNames(streams, 3)} again before you start the publishers`,
  };
}

/** Returns whether the live stream is the paused original or the verified upload that its fence names. */
function isIntact({ state: { closed } }: FoundFence, live: StreamConfig | undefined): boolean {
  return closed !== undefined && live?.subjects?.includes(closed.pausedSubject) === true;
}

function mayBeClosed(live: StreamInfo | undefined): boolean {
  return live === undefined || hasPlaceholderSubject(live.config);
}

function listResolutions(fence: FoundFence, live: StreamConfig | undefined): NextStep[] {
  const { stream, phase, safetyBackup } = fence.state;
  // Any machine can resolve these, because no message is only in the safety backup.
  if (isIntact(fence, live) || safetyBackup === undefined)
    return [{ kind: 'resolve', stream, resolution: live && phase === 'original' ? 'roll-back' : 'finish' }];
  // The path ends with the folders of the context and the set, and may be that of another operating system.
  const location = safetyBackup.path.replace(/([\\/][^\\/]+){2}$/, '');
  return (['roll-back', 'finish'] as const).map((resolution) => {
    const goal = `${resolution.replace('-', ' ')} the operation on ${stream}, on the host ${safetyBackup.host}`;
    return { kind: 'resolve', stream, resolution, location, goal };
  });
}
