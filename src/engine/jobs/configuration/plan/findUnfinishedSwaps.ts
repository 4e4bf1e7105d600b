import { createPlaceholderSubjectError, isClosedUpload } from '../../../config/names/pausedSubject';
import { BackupError } from '../../../errors';
import type { StreamConfig, StreamListing } from '../../../model';
import { fenceNameOf } from '../../../util/fenceName';
import { createFenceError, listFences } from '../../journal/closedStreams';
import { findOperations } from '../../journal/findOperations';
import { adviseOn } from '../../journal/operationWarnings';
import { mayHaveLeftStreamClosed } from '../../journal/resolutionsOf';
import type { ConfigurationRequest } from './plan';

interface UnfinishedSwaps {
  /** The reason why a stream must not be created or updated, by its name. */
  errors: Map<string, BackupError>;
  /** The streams as they will return, if that is known. No other stream may take their subjects. */
  originals: { config: StreamConfig }[];
}

/**
 * Finds the streams that an operation has begun to replace. Creating or updating one would open it without its messages.
 * The more informative evidence wins: a record over a fence, and a fence over the subject of an upload.
 *
 * @param planned Names of the streams in the plan.
 */
export async function findUnfinishedSwaps(
  listing: StreamListing,
  planned: readonly string[],
  { safetyFolder, settings }: Pick<ConfigurationRequest, 'safetyFolder' | 'settings'>,
): Promise<UnfinishedSwaps> {
  const swaps: UnfinishedSwaps = { errors: new Map(), originals: [] };
  const add = (stream: string, error: BackupError, original?: { config: StreamConfig }) => {
    swaps.errors.set(stream, error);
    if (original !== undefined) swaps.originals.push(original);
  };
  for (const { config } of listing.streams.filter(isClosedUpload))
    add(config.name, createPlaceholderSubjectError(config.name));
  for (const stream of planned) if (listing.fences?.has(fenceNameOf(stream))) add(stream, unreadableFenceError(stream));
  for (const fence of listFences(listing)) {
    const { stream, closed } = fence.state;
    add(stream, createFenceError(fence, listing.streams.find(({ config }) => config.name === stream)?.config), closed);
  }
  if (safetyFolder === undefined) return swaps;
  for (const operation of (await findOperations(safetyFolder)).operations) {
    if (operation.context !== settings.context || !(operation.isRunning || mayHaveLeftStreamClosed(operation)))
      continue;
    const { text, steps } = adviseOn(operation, safetyFolder);
    add(operation.stream, new BackupError('changedMeanwhile', text, { steps }), operation.original);
  }
  return swaps;
}

function unreadableFenceError(stream: string): BackupError {
  const text =
    `An operation on stream ${stream} is in progress or did not finish, and stream ${fenceNameOf(stream)}, which has its state, cannot be read. ` +
    'Resolve the operation on the machine that ran it. If its record is lost, delete that second stream with the NATS CLI.';
  return new BackupError('changedMeanwhile', text);
}
