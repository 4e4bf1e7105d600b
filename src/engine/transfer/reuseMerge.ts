/** A merge is planned with a temporary backup, and runs with the safety backup. If both are equal, it needs no second archive. */
import { createHash, hash } from 'node:crypto';
import { rename, rm } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import type { InputConsumer } from '../archive/merge/mergedConsumer';
import type { MergeInput } from '../archive/merge/mergeInput';
import { forEachMessage } from '../archive/messages/messageSource';
import { EntryWriter } from '../archive/write/entryWriter';
import { readFileIdentity } from '../disk/archiveFile';
import { stringifyJson } from '../util/json/losslessJson';
import type { IndexedArchive } from './threads/mergedArchive';
import type { MergeBasis, MergeTask } from './threads/mergeTask';

interface LiveInput extends MergeInput {
  archive: IndexedArchive;
  consumers: readonly InputConsumer[];
}

/** Returns the hashes by which {@link reuseMerge} recognizes the live stream. */
export async function hashLiveStream(task: MergeTask, live: LiveInput): Promise<Omit<MergeBasis, 'nextExpiry'>> {
  return { state: hashState(task, live), messages: await hashMessages(live) };
}

/**
 * Moves the archive of the task's earlier merge to the task's path and returns true, if merging again would give the same.
 * Otherwise removes that archive, so that two never take space together.
 */
export async function reuseMerge(task: MergeTask, backup: IndexedArchive, live: LiveInput): Promise<boolean> {
  if (task.earlier === undefined) return false;
  const { basis, identity, path } = task.earlier;
  // The messages are read last, because publishers may be waiting.
  const isCurrent =
    basis?.state === hashState(task, live) &&
    isDeepStrictEqual(backup.identity, task.backup.verified?.identity) &&
    Date.now() * 1e6 < basis.nextExpiry &&
    isDeepStrictEqual(identity, await readFileIdentity(path).catch(() => 'unreadable')) &&
    basis.messages === (await hashMessages(live));
  const isMoved =
    isCurrent &&
    (await rename(path, task.path).then(
      () => true,
      () => false,
    ));
  if (!isMoved) await rm(path, { force: true }).catch(() => undefined);
  return isMoved;
}

/** Hashes everything about the live stream that a merge uses, except for its messages. */
function hashState({ created, sent, mirror, endsAtLastMessage, live: { state } }: MergeTask, live: LiveInput): string {
  const { config, lastSeq, endTime, archive } = live;
  const { format, messages, uncounted, exact } = archive.summary;
  // A snapshot has its consumers and their entries in no fixed order.
  const bySequence = (a: { seq: bigint }, b: { seq: bigint }) => Number(a.seq - b.seq);
  const consumers = live.consumers.map(({ state: { pending, redelivered, ...position }, ...consumer }) =>
    stringifyJson([consumer, position, pending.toSorted(bySequence), redelivered.toSorted(bySequence)]),
  );
  const stream = {
    created,
    sent,
    mirror: mirror?.archivePath,
    endsAtLastMessage,
    config,
    state,
    lastSeq,
    endTime,
    format,
    messages,
    uncounted,
    exact,
  };
  return hash('sha256', [stringifyJson(stream), ...consumers.sort()].join('\n'));
}

async function hashMessages(live: MergeInput): Promise<string> {
  const digest = createHash('sha256');
  const entries = new EntryWriter((bytes) => void digest.update(bytes));
  await forEachMessage(live.read(), (message) => entries.add(message));
  entries.end();
  return digest.digest('hex');
}
