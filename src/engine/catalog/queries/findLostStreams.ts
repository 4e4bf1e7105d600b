import type { StreamInfo } from '../../model';
import { compareNames } from '../../nats/api/jetstreamApi';
import type { SavedStream } from '../../results/recoveryResults';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { dayMs } from '../../util/dayMs';
import { selectBackup, type Catalog } from '../catalog';
import { isDeleted, type StreamHistory } from '../judgement/streamHistory';
import { addLiveFindings, judgeLiveStream, type LiveAccount } from '../liveState';

/** A stream whose data loss is neither repaired nor accepted. Its backup is the last one from before the loss. */
export interface LostStream extends SavedStream {
  /** Time at which the latest loss was first seen, in milliseconds since 1970. */
  seenAt: number;
  /** Whether the user has evidently moved on since the loss, so that the stream is restored only on request. */
  isOld: boolean;
}

/** Age from which a loss counts as old if the stream is in use again. */
const oldLossAgeMs = dayMs;

/**
 * Returns the streams that have lost data, sorted by name.
 *
 * @param live The state of the server. Without it, the result has only the losses that a backup has found.
 */
export async function findLostStreams(recorded: Catalog, live?: LiveAccount): Promise<LostStream[]> {
  const catalog = live === undefined ? recorded : await addLiveFindings(recorded, live);
  const latestLossTime = catalog.findLatestLossTime(catalog.histories.keys()) ?? Infinity;
  const found = await mapYielding(catalog.histories, ([name, history]): LostStream[] => {
    const last = history.resets.at(-1);
    const lastVerifiedBackup = last && selectBackup(history);
    if (last === undefined || lastVerifiedBackup?.reset === undefined) return [];
    const { seenAt, after } = last;
    const isEarlier = (after?.set.started ?? seenAt) < latestLossTime;
    const isAged = catalog.input.now - seenAt > oldLossAgeMs;
    // Restoring a missing stream deletes nothing, so it takes more to leave one out.
    const isOld = isMissing(name, history, live)
      ? isEarlier && isAged
      : isEarlier || (isAged && hasMessages(history, live?.streams.get(name)));
    return [{ name, lastVerifiedBackup, seenAt, isOld }];
  });
  return found.flat().sort((a, b) => compareNames(a.name, b.name));
}

/**
 * Returns a text that changes whenever the live state can change the result of {@link findLostStreams}, at a fraction of
 * its cost. It is empty if no stream can have lost data.
 */
export async function fingerprintLosses(catalog: Catalog, live: LiveAccount): Promise<string> {
  const suspects = await mapYielding(catalog.histories, ([name, history]) => {
    const info = live.streams.get(name);
    if (!live.streams.has(name)) return isDeleted(history) ? [] : [`${name} missing`];
    const hasReset = info === undefined ? history.resets.length > 0 : judgeLiveStream(catalog, info, live)?.reset;
    return hasReset ? [`${name} ${info?.state.messages === 0}`] : [];
  });
  const lines = suspects.flat();
  if (lines.length === 0) return '';
  // The other streams decide whether a missing one was deleted or lost.
  await mapYielding(live.streams, ([name, info]) => lines.push(`${name} ${info?.created}`));
  return [live.isComplete, ...lines].join('\n');
}

function isMissing(stream: string, { missingSince }: StreamHistory, live: LiveAccount | undefined): boolean {
  return live === undefined ? missingSince !== undefined : !live.streams.has(stream);
}

function hasMessages({ latest }: StreamHistory, info: StreamInfo | undefined): boolean {
  return ((info?.state ?? latest?.sample)?.messages ?? 0) > 0;
}
