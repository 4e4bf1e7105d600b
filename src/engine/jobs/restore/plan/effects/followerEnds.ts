/**
 * Finds how far the followers of a restored stream have read. A follower resumes after that position, so it would silently miss
 * every new message that reuses a sequence up to there.
 */
import type { Manifest, ManifestStream } from '../../../../backupSet/manifest/manifest';
import type { SourceStream } from '../../../../backupSet/read/source';
import type { StreamConfig, StreamInfo } from '../../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { bigintOf, textOf } from '../../../../nats/api/replies';
import { findArchivedSourcePosition } from '../../../../nats/api/sourcePosition';
import { inParallel } from '../../../../util/async/inParallel';
import { maxBigint, minBigint } from '../../../../util/bigintBounds';
import { clockSkewMs, isServerTime } from '../../../../util/serverTime';
import { listFollowerLinks, listLocalLinks, readFollowerPosition } from '../../../server/followerLinks';
import { isAutoNextSequence } from '../../rewrite/nextSequence';
import type { PlannedUpload, RestoreRequest } from '../restorePlan';

/**
 * Returns the last sequence that the existing followers have read, by the name of their origin. Only a sourcing stream of a
 * restored origin costs a request.
 *
 * @param targets The streams of the backup, by the names that they are restored under.
 * @param toReplace The names of the streams that are replaced or merged if they exist.
 */
export async function readFollowerEnds(
  api: JetStreamApi,
  { nextSequence, existing }: RestoreRequest,
  targets: ReadonlyMap<string, SourceStream>,
  listed: readonly StreamInfo[],
  toReplace: ReadonlySet<string>,
  manifest: Manifest | undefined,
): Promise<Map<string, bigint>> {
  const ends = new Map<string, bigint>();
  if (!isAutoNextSequence(nextSequence)) return ends;
  const liveByName = new Map(listed.map((live) => [live.config.name, live]));
  const saved = new Map(manifest?.streams.map((each) => [each.name, each]));
  await inParallel(listFollowerLinks(listed), maxConcurrentApiRequests, async ({ follower, link }) => {
    const name = findSequenceOwner(textOf(link['name']), (each) => targets.get(each)?.config);
    const { config, state, manifestEntry } = targets.get(name) ?? {};
    const live = liveByName.get(name);
    if (config === undefined || (live !== undefined && !toReplace.has(name))) return;
    // A filter passes more sequences than it copies, so the follower's earlier messages serve as a margin.
    const isFiltered = Boolean(link['filter_subject'] ?? link['subject_transforms']);
    const received = isFiltered
      ? follower.state.lastSeq
      : countReceivedSince(manifestEntry?.takenAt, follower, saved.get(follower.config.name));
    const position =
      (await readFollowerPosition(api, { follower, link }, config)) ??
      estimatePosition(follower, live, bigintOf(state?.['last_seq']) + received);
    // A merge that moves messages behind a follower's position makes it copy them again.
    if (existing === 'merge' && live !== undefined && hasCopiedUpTo(api, follower, position, live)) return;
    // The follower can still reach the end of an existing origin.
    ends.set(name, [position, live?.state.lastSeq ?? 0n].reduce(maxBigint, ends.get(name) ?? 0n));
  });
  return ends;
}

/** Returns the names of the origins of these streams. */
export function listFollowedStreams(configs: readonly (StreamConfig | undefined)[]): Set<string> {
  return new Set(
    configs.flatMap((config) => (config ? listLocalLinks(config) : []).map((link) => textOf(link['name']))),
  );
}

/** Returns the positions that a follower's backup has in its origins. */
export function listArchivedPositions({ config, summary }: PlannedUpload): { origin: string; seq: bigint }[] {
  return listLocalLinks(config).map((link) => ({
    origin: textOf(link['name']),
    seq: config.mirror ? summary.lastSeq : (findArchivedSourcePosition(summary, link)?.seq ?? 0n),
  }));
}

/** Returns the name of the stream that assigns the sequences of a stream. For a mirror, that is its origin. */
export function findSequenceOwner(stream: string, configOf: (name: string) => StreamConfig | undefined): string {
  const visited = new Set([stream]);
  let owner = stream;
  for (owner of visited) {
    const mirror = configOf(owner)?.mirror;
    if (mirror !== undefined && mirror['external'] === undefined) visited.add(textOf(mirror['name']));
  }
  return owner;
}

/**
 * Estimates the position of a sourcing stream that does not show it, such as a drained work queue before 2.15.
 *
 * @param bound The backup's end plus the follower's later messages. The position is higher only if the source has a filter or the origin had gaps.
 */
function estimatePosition({ config, state }: StreamInfo, origin: StreamInfo | undefined, bound: bigint): bigint {
  if (origin === undefined || isCreatedAfter(origin, state.lastTime)) return bound;
  // The end of the existing origin covers the position, except after a rewind. The number of copied messages can reveal that.
  return config.sources?.length === 1 && !config.subjects?.length ? minBigint(state.lastSeq, bound) : 0n;
}

/**
 * Returns an upper bound for the messages that a follower has stored since the snapshot of its origin.
 *
 * @param saved The follower in the origin's backup set.
 */
function countReceivedSince(
  snapshotTime = '',
  { created, state }: StreamInfo,
  saved: ManifestStream | undefined,
): bigint {
  const precedesSnapshot = (time: string, marginMs: number) =>
    isServerTime(time) && Date.parse(time) + marginMs < Date.parse(snapshotTime);
  if (precedesSnapshot(state.lastTime, clockSkewMs)) return 0n;
  const { sample = {}, takenAt = '' } = saved ?? {};
  // A follower that was saved after its origin can already have had newer messages, which only two machines' clocks reveal.
  const marginMs = Date.parse(takenAt) <= Date.parse(snapshotTime) ? 0 : clockSkewMs;
  const isEarlier = sample['created'] === created && precedesSnapshot(textOf(sample['last_ts']), marginMs);
  const before = isEarlier ? bigintOf(sample['last_seq']) : 0n;
  return before <= state.lastSeq ? state.lastSeq - before : state.lastSeq;
}

/** Returns whether a stream began after a time. A restored stream can have messages from before its creation. */
function isCreatedAfter({ created, state }: StreamInfo, time: string): boolean {
  const starts = state.messages > 0 ? [created, state.firstTime] : [created];
  return starts.every((start) => Date.parse(start) > Date.parse(time));
}

/** Returns whether a follower has copied the existing origin up to its position, instead of an earlier stream of that name. */
function hasCopiedUpTo(
  { rules }: JetStreamApi,
  { config, state }: StreamInfo,
  position: bigint,
  origin: StreamInfo,
): boolean {
  const hasStartedOver = config.mirror === undefined && rules.identifiesSourcesByCreationTime;
  const isOlder = state.messages > 0 && isCreatedAfter(origin, state.firstTime);
  return position <= origin.state.lastSeq && (hasStartedOver || !isOlder);
}
