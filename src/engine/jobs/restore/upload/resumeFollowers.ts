/** Keeps the existing sourcing streams from copying a restored origin again. See `getsNewIdentity`. */
import {
  keepAddedStarts,
  listAddedStarts,
  withAddedStarts,
  withoutAddedStarts,
} from '../../../config/fields/addedStarts';
import { filterSubjectsOf, isAwaitingFollower } from '../../../config/fields/consumerSettings';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, messageOf } from '../../../errors';
import type { ConsumerSnapshot, JsonObject, StreamConfig } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { bigintOf, listOf, objectOf, textOf } from '../../../nats/api/replies';
import type { StreamRestoreResult } from '../../../results/runResults';
import { neverAborted } from '../../../util/async/abort';
import { Semaphore } from '../../../util/async/semaphore';
import { maxBigint, minBigint } from '../../../util/bigintBounds';
import { findStreamWithLeader } from '../../safety/intakePause';
import { readResumePosition } from '../../server/readResumePosition';
import { retryRequest } from '../../server/retryRequest';
import type { UploadedStream } from '../plan/copyUpload';
import { findSourcesReadingOrigin } from '../plan/effects/restoredReaders';
import { findSourcingConsumers } from '../plan/effects/sourcingConsumers';
import type { PlannedUpload } from '../plan/restorePlan';
import { diffValues } from './diffValues';
import { withShortfall, type Shortfall } from './withShortfall';

/** An update sends a whole configuration, and a run can restore several origins of one follower concurrently. */
const updates = new Semaphore(1);

/**
 * Gives each follower a start after its position, and then restores the origin. The origin is missing at that time, so the
 * positions are final. A follower that cannot be updated is a difference, because it must not keep the origin from returning.
 */
export async function restoreWithFollowerStarts(
  api: JetStreamApi,
  planned: UploadedStream,
  restoreStream: (planned: UploadedStream) => Promise<StreamRestoreResult>,
): Promise<StreamRestoreResult> {
  const { name, upload, resumedFollowers, deniedFollowers } = planned;
  const keepsIdentity = upload.keptCreated !== undefined && upload.summary.created === upload.keptCreated;
  if ((resumedFollowers ?? deniedFollowers) === undefined || keepsIdentity) return await restoreStream(planned);
  const { followerPositions, originals, shortfall } = await setFollowerStarts(api, planned);
  const result = await restoreStream({ ...planned, upload: { ...upload, followerPositions } });
  if (result.actual === undefined) return await withdrawStarts(api, originals, result);
  const because = `it continues at its position instead of copying all of ${name} again`;
  const explained = originals.map((each) => ({
    kind: 'follower' as const,
    what: `follower ${each.name}: opt_start_seq`,
    expected: 'unchanged',
    actual: 'set',
    sourcingStream: each.name,
    because,
  }));
  const others = result.explained.filter(({ what }) => !explained.some((each) => each.what === what));
  return withShortfall({ ...result, explained: [...others, ...explained] }, shortfall);
}

/** Gives each follower a start after its position, or after the upload's end if that is lower. Never throws. */
export async function setFollowerStarts(
  api: JetStreamApi,
  { name, upload, resumedFollowers = [], deniedFollowers = [] }: UploadedStream,
): Promise<{ followerPositions: Map<string, bigint>; originals: StreamConfig[]; shortfall: Shortfall }> {
  const followerPositions = new Map<string, bigint>();
  const shortfall: Shortfall = { differences: [], nextSteps: [] };
  const originals: StreamConfig[] = [];
  for (const follower of [...resumedFollowers, ...deniedFollowers]) {
    try {
      const original = await retryRequest(api.connection, `Updating stream ${follower}`, neverAborted, () =>
        updates.run(() => setStarts(api, follower, upload, followerPositions)),
      );
      if (original !== undefined) originals.push(original);
    } catch (error) {
      shortfall.differences.push(
        ...diffValues('follower', `follower ${follower}: start`, 'its position', 'the first message'),
      );
      shortfall.nextSteps.push(
        `Check ${follower} for duplicates, because it may copy all of ${name} again. ${messageOf(error)}`,
      );
    }
  }
  return { followerPositions, originals, shortfall };
}

/** Undoes the starts after a failed upload, because they would skip the first messages of an origin that a client creates. */
async function withdrawStarts(
  api: JetStreamApi,
  originals: readonly StreamConfig[],
  result: StreamRestoreResult,
): Promise<StreamRestoreResult> {
  const { restoredAs: origin, leftBehind } = result;
  const nextSteps = [...(result.nextSteps ?? [])];
  for (const original of originals) {
    // A leftover would be copied from its first message.
    if (leftBehind === 'nothing' && (await withdrawStart(api, original, origin))) continue;
    nextSteps.push(
      `If you do not restore ${origin}, remove opt_start_seq from that source of ${original.name}, which would otherwise skip new messages.`,
    );
  }
  return { ...result, ...(nextSteps.length > 0 && { nextSteps: [...new Set(nextSteps)] }) };
}

/** Gives a follower its earlier starts in one origin back. Returns false if that fails. */
export async function withdrawStart(api: JetStreamApi, original: StreamConfig, origin: string): Promise<boolean> {
  const withdraw = async () => {
    const { config } = await api.streamInfo(original.name);
    // Another origin of this follower may have been restored in the meantime.
    const starts = [
      ...listAddedStarts(config).filter(({ source }) => source['name'] !== origin),
      ...listAddedStarts(original).filter(({ source }) => source['name'] === origin),
    ];
    await api.updateStream(keepAddedStarts(withoutAddedStarts(withoutServerMetadata(config)), starts));
    return true;
  };
  return await updates.run(withdraw).catch(() => false);
}

/**
 * Updates a follower, and returns its previous configuration. Returns undefined if it needs no start.
 *
 * @param consumerPositions Receives the follower's position for each durable consumer that it has in the upload.
 */
async function setStarts(
  api: JetStreamApi,
  follower: string,
  upload: PlannedUpload,
  consumerPositions: Map<string, bigint>,
): Promise<StreamConfig | undefined> {
  const info = await findStreamWithLeader(api, follower);
  if (info === undefined) return undefined;
  const { sources = [] } = info.config;
  const starts = new Map<number, bigint>();
  const consumers = findSourcingConsumers(upload).filter(({ reader }) => reader.stream === follower);
  for (const source of findSourcesReadingOrigin(info.config, upload)) {
    const position = await readResumePosition(api, info, source, upload);
    if (!position) continue;
    const seq = minBigint(position, upload.summary.lastSeq);
    if (bigintOf(source['opt_start_seq']) !== seq + 1n) starts.set(sources.indexOf(source), seq + 1n);
    const consumer = consumers.find(({ subjects }) => String(subjects) === String(filtersOf(source)));
    if (consumer !== undefined) consumerPositions.set(consumer.name, seq);
  }
  if (starts.size === 0) return undefined;
  await api.updateStream(withAddedStarts(withoutServerMetadata(info.config), starts));
  return info.config;
}

function filtersOf(source: JsonObject): string[] {
  const transforms = listOf(source['subject_transforms']).map((each) => textOf(objectOf(each)['src']));
  return transforms.length > 0 ? transforms : filterSubjectsOf(source);
}

/**
 * Moves the durable consumers of a restored queue's followers past the messages that those followers already have. Such a
 * consumer ignores the start of its source.
 *
 * @returns The upload with the new positions, and a next step for each consumer that could not be moved.
 */
export async function advanceFollowerConsumers(
  api: JetStreamApi,
  upload: PlannedUpload,
  signal: AbortSignal,
  retry: typeof retryRequest,
): Promise<{ upload: PlannedUpload; nextSteps: string[] }> {
  const { config, summary, followerPositions } = upload;
  const consumers: ConsumerSnapshot[] = [];
  const nextSteps: string[] = [];
  for (const consumer of summary.consumers) {
    const { name, position } = consumer;
    const seq = followerPositions?.get(name) ?? 0n;
    const advance = async () => {
      const live = await api.findConsumer(config.name, name);
      if (live === undefined) throw new BackupError('timeout', `The cluster has not assigned consumer ${name} yet.`);
      if (!isAwaitingFollower(live.config)) return false;
      await api.resetConsumer(config.name, name, seq + 1n, { isRetried: true });
      return true;
    };
    const isBehind = seq > position.ackFloor.stream && summary.messages > 0;
    const isMoved =
      isBehind && (await retry(api.connection, `Moving consumer ${name}`, signal, advance).catch(() => false));
    const delivered = { ...position.delivered, stream: maxBigint(seq, position.delivered.stream) };
    consumers.push(isMoved ? { ...consumer, position: { ...position, delivered } } : consumer);
    if (!isBehind || isMoved) continue;
    const follower = findSourcingConsumers(upload).find((each) => each.name === name)?.reader.stream;
    nextSteps.push(
      `Check ${follower} for duplicates, because it may copy sequences ${position.ackFloor.stream + 1n} to ${seq} of ${config.name} again.`,
    );
  }
  return { upload: { ...upload, summary: { ...summary, consumers } }, nextSteps };
}
