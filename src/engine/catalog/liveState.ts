/** Passes the live state of streams to the judgement that backups use, without storing it. */
import type { StreamInfo, StreamListing } from '../model';
import type { VerifiedBackup } from '../results/recoveryResults';
import { mapYielding } from '../util/async/eventLoopYielder';
import { isLeaderless } from '../util/isLeaderless';
import { isStreamSelected } from '../util/streamSelection';
import { selectBackup, type Catalog } from './catalog';
import { findLoss } from './judgement/compareStates';
import type { Deployment } from './judgement/deployment';
import { judgeRun } from './judgement/judgeRun';
import type { StreamHistory } from './judgement/streamHistory';
import type { Sighting } from './judgement/replaySteps';
import { isDataRestorePoint } from './restorePoint';
import { toLiveSample, type MessageTimes, type StreamSample } from './streamSample';

/** The time and place at which a live state was read. */
export interface LiveReading {
  /** Time before the request was sent, in milliseconds since 1970. */
  time: number;
  deployment: Deployment;
}

export interface LiveAccount extends LiveReading {
  /** The streams that exist, by name. The value is undefined if neither a leader nor a current replica responded. */
  streams: ReadonlyMap<string, StreamInfo | undefined>;
  /** Whether a stream that is not in `streams` is known not to exist. */
  isComplete: boolean;
  /** The reason for each stream that a running server keeps offline, by name. */
  keptOffline?: StreamListing['keptOffline'];
  /** Whether the server can back up and restore the messages of memory streams. Default: true. */
  supportsMemorySnapshots?: boolean;
  /** The messages that were read to detect a rewind, by stream name. Default: none. */
  messageTimes?: ReadonlyMap<string, MessageTimes>;
}

/** Returns the state of a stream, or undefined if it is missing or does not respond. */
export function liveSampleOf({ streams, messageTimes }: LiveAccount, stream: string): StreamSample | undefined {
  const info = streams.get(stream);
  return info && { ...toLiveSample(info), messageTimes: messageTimes?.get(stream) };
}

/** Converts a listing of an account's streams. */
export async function toLiveAccount(listing: StreamListing, reading: LiveReading): Promise<LiveAccount> {
  const unresponsive = [...listing.missing, ...Object.keys(listing.keptOffline ?? {})];
  const streams = new Map<string, StreamInfo | undefined>(unresponsive.map((name) => [name, undefined]));
  await mapYielding(listing.streams, (info) => streams.set(info.config.name, isLeaderless(info) ? undefined : info));
  return { ...reading, streams, isComplete: listing.unsure !== true, keptOffline: listing.keptOffline };
}

/** Selects the backup from which each stream should be recovered, with the resets that a backup would find now. */
export async function judgeLiveAccount(catalog: Catalog, account: LiveAccount): Promise<Map<string, VerifiedBackup>> {
  const { time, streams } = account;
  const judged = await addLiveFindings(catalog, account);
  const backups = new Map<string, VerifiedBackup>();
  await mapYielding(judged.histories, ([name, history]) => {
    const backup = selectLiveBackup(history, time, streams.get(name) !== undefined);
    if (backup !== undefined) backups.set(name, backup);
  });
  return backups;
}

/** Returns the catalog with the findings that a backup would record now. */
export async function addLiveFindings(catalog: Catalog, account: LiveAccount): Promise<Catalog> {
  const { time, deployment, streams, isComplete } = account;
  const { histories } = catalog;
  const sightings = new Map(
    await mapYielding(
      streams,
      ([name]) => [name, toSighting(histories.get(name), liveSampleOf(account, name), time)] as const,
    ),
  );
  const declared = await mapYielding(histories, ([name, history]) => (expectsResets(name, history) ? [name] : []));
  const { verdict } = await judgeRun(catalog, {
    started: time,
    deployment,
    sightings,
    listed: isComplete ? {} : undefined,
    expectResets: declared.flat(),
  });
  return await catalog.withVerdict(verdict, time);
}

/**
 * Selects the backup from which one stream should be recovered, with the resets that its live state shows. Only
 * {@link judgeLiveAccount} detects that an expected reset is part of a wider loss.
 *
 * @param info The stream as its leader reported it.
 */
export function judgeLiveStream(catalog: Catalog, info: StreamInfo, reading: LiveReading): VerifiedBackup | undefined {
  const { time, deployment } = reading;
  const { name } = info.config;
  const recorded = catalog.histories.get(name);
  if (recorded === undefined) return undefined;
  const { sample } = toSighting(recorded, toLiveSample(info), time);
  const previous = recorded.baseline ?? recorded.latest?.sample;
  // A view calls this for thousands of streams, so replay only the histories that the live state can change.
  const hasReset = sample && previous && findLoss(name, previous, { sample, time })?.kind === 'reset';
  if (recorded.resets.length === 0 && !hasReset) return selectLiveBackup(recorded, time, true);
  const run = { started: time, deployment, isNew: true } as const;
  const history = catalog.buildHistory(catalog.replay(name, [{ kind: 'sighting', time, sample, run }]));
  const isReset = history.resets.at(-1)?.seenAt === time;
  if (isReset && expectsResets(name, recorded)) return selectLiveBackup(recorded, time, true);
  // The replay ends with the live state, which is not a recorded baseline.
  return selectLiveBackup({ ...history, baseline: isReset ? undefined : recorded.baseline }, time, true);
}

/** Omits a state that may be older than the stream's latest backup. */
function toSighting(history: StreamHistory | undefined, sample: StreamSample | undefined, time: number): Sighting {
  const isCurrent = (history?.points.at(-1)?.time ?? -Infinity) < time;
  return { time, sample: isCurrent ? sample : undefined };
}

/** Returns whether the latest backup of a stream's messages declared its resets as routine. */
export function expectsResets(stream: string, { points }: StreamHistory): boolean {
  const latest = points.findLast((point) => isDataRestorePoint(point) && point.set.safety === undefined);
  return isStreamSelected(stream, { streams: latest?.set.verdict?.expectResets ?? [] });
}

/** @param isAvailable Whether the stream responds. A safety backup is then not its only copy. */
function selectLiveBackup(history: StreamHistory, time: number, isAvailable: boolean): VerifiedBackup | undefined {
  const backup = selectBackup(history);
  if (backup?.safety !== undefined && isAvailable) return undefined;
  if (backup?.reset?.seenAt !== undefined && Date.parse(backup.reset.seenAt) === time) delete backup.reset.seenAt;
  return backup;
}
