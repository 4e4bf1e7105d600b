import type { ObjectMetadata } from '../../../archive/messages/objectMetadata';
import { BackupError, toBackupError } from '../../../errors';
import { serverCodes } from '../../../nats/api/apiRequest';
import type { EntrySelector, PlannedEntry } from '../../../results/bucketResults';
import { mapLazily, selectIndexes, type LazyList } from '../../../util/lazyList';
import type { BucketResultsByKind, PackedPlan, PackedResults, WriteResult } from '../../threads/bucketTasks';
import { BucketScan } from '../bucketScan';
import { maxConcurrentObjectBytes } from '../objectLimits';
import { findIds, isSameRevision, toRevision, type BucketSource, type LiveRevision, type Revision } from '../revisions';
import { trackProgress, type TaskContext } from '../taskContext';
import { canEvict } from './bucketCapacity';
import { unpackPlan } from './packedEntries';
import { saveOverwritten } from './saveOverwritten';
import { entryChangedError, type WritableBucket } from './writableBucket';
import { toFailure, writeEntry } from './writeEntry';
import { WriteWindow } from './writeWindow';

/**
 * Runs a plan: saves the values that it overwrites, then writes the entries. A failure of one entry does not stop the
 * others.
 *
 * @throws BackupError `changedMeanwhile` if the bucket was recreated. Nothing has been written in that case.
 */
export async function restoreEntries(
  backup: BucketSource,
  target: WritableBucket,
  task: { created: string; names: readonly string[]; plan: PackedPlan; overwrittenFolder: string },
  context: TaskContext,
): Promise<BucketResultsByKind['restoreEntries']> {
  if (target.server.info.created !== task.created) {
    const text = `Bucket ${backup.bucket.name} was recreated after the plan was created. Check it, then try again.`;
    throw new BackupError('changedMeanwhile', text);
  }
  const entries = unpackPlan(task.plan, task.names);
  const run = new EntryRestore(backup, target, entries, await findIds(backup, listSelectors(entries)), context);
  let remainderError: unknown = new BackupError(
    'changedMeanwhile',
    'The revision to restore was changed or removed after the plan was created. Create the plan again.',
  );
  try {
    await run.checkServer();
    await run.saveOverwritten(task.overwrittenFolder);
    await run.writeEntries();
  } catch (error) {
    remainderError = error;
  }
  const results = { ...run.results, remainder: toFailure(remainderError) };
  return { results, ...(run.savedIn !== undefined && { savedIn: run.savedIn }) };
}

function* listSelectors(entries: LazyList<PlannedEntry>): Generator<EntrySelector, void> {
  for (const { name, backup } of entries) if (backup !== undefined) yield { name, revision: backup.revision };
}

/** A running restore. It refers to entries by their indexes in the plan, and keeps no JavaScript object for a key. */
class EntryRestore {
  readonly results: Omit<PackedResults, 'remainder'>;
  savedIn: string | undefined;
  /** The metadata of the objects on the server, by index. */
  private readonly liveObjects = new Map<number, ObjectMetadata>();

  constructor(
    private readonly backup: BucketSource,
    private readonly target: WritableBucket,
    private readonly entries: LazyList<PlannedEntry>,
    private readonly idOf: (name: string) => string,
    private readonly context: TaskContext,
  ) {
    const { length } = entries;
    this.results = { finished: new Uint8Array(length), revisions: new BigUint64Array(length), problems: new Map() };
  }

  /** Finishes the entries that changed since the plan, and those that need no write. */
  async checkServer(): Promise<void> {
    const { server } = this.target;
    // The condition of its write detects a change of a missing key, and a key that is overwritten is checked when it is saved.
    const checked = this.selectPending(
      (planned) => server.bucket.kind !== 'kv' || (planned.server !== undefined && planned.action !== 'overwrite'),
    );
    const entries = mapLazily(checked, (index) => this.entries.at(index)!);
    const changed = checked.map((_, at) => Number(entries.at(at)!.server !== undefined));
    const requests = mapLazily(entries, ({ name, server: live }) => ({
      id: this.idOf(name),
      expectedBytes: live?.size ?? 0,
    }));
    for await (const message of server.readEntries(requests)) {
      const { entry, object } = toRevision(server, message);
      changed[message.index] = Number(!isSameRevision(entry, entries.at(message.index)!.server));
      if (object !== undefined) this.liveObjects.set(checked[message.index]!, object);
    }
    for (const [at, index] of checked.entries()) {
      if (changed[at] === 1) this.finishAsChanged(index);
      else if (entries.at(at)!.action === 'none') this.finish(index, { outcome: 'unchanged' });
    }
  }

  async saveOverwritten(parent: string): Promise<void> {
    const indexes = this.selectPending(({ action }) => action === 'overwrite');
    const overwritten = mapLazily(indexes, (index) => {
      const planned = this.entries.at(index)!;
      return { id: this.idOf(planned.name), ...this.findLive(index, planned)! };
    });
    if (overwritten.length === 0) return;
    const { folder, saved } = await saveOverwritten(this.target.server, overwritten, parent, this.context).catch(
      (thrown: unknown) => {
        const error = toBackupError(thrown);
        const text = `Nothing was written, because the current values could not be saved first. ${error.message}`;
        throw new BackupError(error.code, text, { cause: error });
      },
    );
    this.savedIn = folder;
    for (const [at, index] of indexes.entries()) if (saved[at] !== 1) this.finishAsChanged(index);
  }

  async writeEntries(): Promise<void> {
    const { backup, target } = this;
    const indexes = this.selectPending(() => true);
    const entries = mapLazily(indexes, (index) => this.entries.at(index)!);
    let total = 0;
    for (const planned of entries) total += planned.backup?.size ?? 0;
    const advance = trackProgress(this.context, target.server.info.config.name, 'upload', total);
    const requests = mapLazily(entries, (planned) => ({ id: this.idOf(planned.name), seq: planned.backup?.revision }));
    const window = new WriteWindow(target);
    const repeats: (() => Promise<unknown>)[] = [];
    const { length: keys } = indexes;
    const firstSeq = target.server.info.state.lastSeq + 1n;
    // A bucket that can evict gets one write at a time.
    await using scan = canEvict(target.server.info.config)
      ? undefined
      : await BucketScan.open(target.server, { firstSeq, messages: keys, keys });
    try {
      for await (const message of backup.readEntries(requests)) {
        const saved = toRevision(backup, message);
        const index = indexes[message.index]!;
        const planned = this.entries.at(index)!;
        // The ID of an object can also be that of another name.
        if (!isSameRevision(saved.entry, planned.backup) || saved.entry.name !== planned.name) continue;
        const live = this.findLive(index, planned);
        await window.add(saved, live, () => {
          // Stop early, so that the remaining entries are reported as not written instead of unknown.
          const { lostReason } = target.server.api.connection;
          if (lostReason !== undefined) throw lostReason;
          advance(saved.object === undefined ? saved.entry.size : 0);
          const write = { backup, target, saved, live, advance, scan };
          return writeEntry(write, message.body).then((result) => {
            this.finish(index, result);
            if (mayFitAlone(saved, result))
              repeats.push(async () =>
                this.finish(index, await writeEntry({ ...write, advance: () => advance(0) }, message.body)),
              );
          });
        });
      }
      window.startBatch();
    } finally {
      // An entry without a result is reported as not written, so every write that has started needs its own.
      await window.drain();
    }
    for (const repeat of repeats) if (target.server.api.connection.lostReason === undefined) await repeat();
  }

  /** Returns the indexes of the unfinished entries that a function accepts. Rejected entries are never among them. */
  private selectPending(accepts: (planned: PlannedEntry) => boolean): Uint32Array {
    const { finished } = this.results;
    return selectIndexes(
      this.entries,
      (planned, index) => finished[index] === 0 && planned.action !== 'reject' && accepts(planned),
    );
  }

  /** Returns the revision of an entry that the plan has found on the server. */
  private findLive(index: number, { server: entry }: PlannedEntry): LiveRevision | undefined {
    const object = this.liveObjects.get(index);
    return entry && (object ? { entry, object } : { entry });
  }

  private finishAsChanged(index: number): void {
    this.finish(index, toFailure(entryChangedError(this.target.server, this.entries.at(index)!.name)));
  }

  private finish(index: number, result: WriteResult): void {
    const { finished, revisions, problems } = this.results;
    finished[index] = 1;
    revisions[index] = result.revision ?? 0n;
    // A repeated write replaces its earlier failure.
    if (result.error === undefined && result.warnings === undefined) problems.delete(index);
    else problems.set(index, result);
  }
}

/** Returns whether the account or the server had no room for an object, which other objects in flight may have taken. */
function mayFitAlone({ object }: Revision, { error, warnings }: WriteResult): boolean {
  // A warning means that its chunks could not be removed.
  if (object === undefined || object.size > maxConcurrentObjectBytes || warnings !== undefined) return false;
  const code = error?.serverCode;
  return code === serverCodes.accountResourcesExceeded || code === serverCodes.insufficientResources;
}
