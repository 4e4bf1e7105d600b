import type { ObjectMetadata } from '../../../archive/messages/objectMetadata';
import { BackupError, toBackupError } from '../../../errors';
import { serverCodes } from '../../../nats/api/apiRequest';
import type { PlannedEntry, RestoredEntry } from '../../../results/bucketResults';
import type { BucketResultsByKind } from '../../threads/bucketTasks';
import { maxConcurrentObjectBytes } from '../objectLimits';
import { findIds, isSameRevision, toRevision, type BucketSource, type LiveRevision, type Revision } from '../revisions';
import { trackProgress, type TaskContext } from '../taskContext';
import { saveOverwritten } from './saveOverwritten';
import { entryChangedError, type WritableBucket } from './writableBucket';
import { toFailure, writeEntry, type EntryWrite, type WriteResult } from './writeEntry';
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
  plan: { created: string; entries: readonly PlannedEntry[]; overwrittenFolder: string },
  context: TaskContext,
): Promise<BucketResultsByKind['restoreEntries']> {
  if (target.server.info.created !== plan.created) {
    const text = `Bucket ${backup.bucket.name} was recreated after the plan was created. Check it, then try again.`;
    throw new BackupError('changedMeanwhile', text);
  }
  const selectors = plan.entries.flatMap(({ name, backup: saved }) =>
    saved ? { name, revision: saved.revision } : [],
  );
  const run = new EntryRestore(backup, target, plan.entries, await findIds(backup, selectors), context);
  let remainderError: unknown = new BackupError(
    'changedMeanwhile',
    'The revision to restore was changed or removed after the plan was created. Create the plan again.',
  );
  try {
    await run.checkServer();
    await run.saveOverwritten(plan.overwrittenFolder);
    await run.writeEntries();
  } catch (error) {
    remainderError = error;
  }
  const entries = plan.entries.map(({ name }) => run.results.get(name) ?? { name, ...toFailure(remainderError) });
  return { entries, ...(run.savedIn !== undefined && { savedIn: run.savedIn }) };
}

class EntryRestore {
  /** The results of the finished entries, by name. */
  readonly results = new Map<string, RestoredEntry>();
  savedIn: string | undefined;
  /** The unfinished entries, by ID. */
  private readonly pending = new Map<string, PlannedEntry>();
  /** The metadata of the objects on the server, by ID. */
  private readonly liveObjects = new Map<string, ObjectMetadata>();

  constructor(
    private readonly backup: BucketSource,
    private readonly target: WritableBucket,
    entries: readonly PlannedEntry[],
    idOf: (name: string) => string,
    private readonly context: TaskContext,
  ) {
    for (const planned of entries) {
      const { name, action, error } = planned;
      if (action === 'reject') this.results.set(name, { name, outcome: 'failed', ...(error && { error }) });
      else this.pending.set(idOf(name), planned);
    }
  }

  /** Finishes the entries that changed since the plan, and those that need no write. */
  async checkServer(): Promise<void> {
    const { server } = this.target;
    // The condition of its write detects a change of a missing key, and a key that is overwritten is checked when it is saved.
    const checked = this.selectPending(
      (planned) => server.bucket.kind !== 'kv' || (planned.server !== undefined && planned.action !== 'overwrite'),
    );
    const changed = new Set(checked.filter((id) => this.pending.get(id)?.server !== undefined));
    const requests = checked.map((id) => ({ id, expectedBytes: this.pending.get(id)?.server?.size ?? 0 }));
    for await (const message of server.readEntries(requests)) {
      const { id, entry, object } = toRevision(server, message);
      if (isSameRevision(entry, this.pending.get(id)?.server)) changed.delete(id);
      else changed.add(id);
      if (object !== undefined) this.liveObjects.set(id, object);
    }
    for (const id of changed) this.finishAsChanged(id);
    for (const [id, { name, action }] of this.pending)
      if (action === 'none') this.finish(id, { name, outcome: 'unchanged' });
  }

  async saveOverwritten(parent: string): Promise<void> {
    const overwritten = this.selectPending(({ action }) => action === 'overwrite').map((id) => ({
      id,
      ...this.findLive(id)!,
    }));
    if (overwritten.length === 0) return;
    const saved = await saveOverwritten(this.target.server, overwritten, parent, this.context).catch(
      (thrown: unknown) => {
        const error = toBackupError(thrown);
        const text = `Nothing was written, because the current values could not be saved first. ${error.message}`;
        throw new BackupError(error.code, text, { cause: error });
      },
    );
    this.savedIn = saved.folder;
    for (const id of saved.changedIds) this.finishAsChanged(id);
  }

  async writeEntries(): Promise<void> {
    const { backup, target, pending } = this;
    const total = [...pending.values()].reduce((sum, planned) => sum + (planned.backup?.size ?? 0), 0);
    const advance = trackProgress(this.context, target.server.info.config.name, 'upload', total);
    const requests = Array.from(pending, ([id, planned]) => ({ id, seq: planned.backup?.revision }));
    const window = new WriteWindow(target);
    const repeats: (() => Promise<unknown>)[] = [];
    try {
      for await (const message of backup.readEntries(requests)) {
        const saved = toRevision(backup, message);
        if (!isSameRevision(saved.entry, pending.get(saved.id)?.backup)) continue;
        const live = this.findLive(saved.id);
        await window.add(saved, live, () => {
          // Stop early, so that the remaining entries are reported as not written instead of unknown.
          const { lostReason } = target.server.api.connection;
          if (lostReason !== undefined) throw lostReason;
          advance(saved.object === undefined ? saved.entry.size : 0);
          const write = { backup, target, saved, live, advance };
          return this.write(write, message.body).then((result) => {
            if (mayFitAlone(saved, result))
              repeats.push(() => this.write({ ...write, advance: () => advance(0) }, message.body));
          });
        });
      }
    } finally {
      // An entry without a result is reported as not written, so every write that has started needs its own.
      await window.drain();
    }
    for (const repeat of repeats) if (target.server.api.connection.lostReason === undefined) await repeat();
  }

  private async write(write: EntryWrite, body: Uint8Array): Promise<WriteResult> {
    const { saved, live } = write;
    const result = await writeEntry(write, body);
    const wasOverwritten = result.outcome === 'restored' && live?.entry.state === 'present';
    this.finish(saved.id, {
      name: saved.entry.name,
      ...result,
      ...(wasOverwritten && { overwritten: live.entry.revision }),
    });
    return result;
  }

  /** Returns the IDs of the unfinished entries that a function accepts. */
  private selectPending(accepts: (planned: PlannedEntry) => boolean): string[] {
    return [...this.pending.keys()].filter((id) => accepts(this.pending.get(id)!));
  }

  /** Returns the revision of an unfinished entry that the plan has found on the server. */
  private findLive(id: string): LiveRevision | undefined {
    const entry = this.pending.get(id)?.server;
    const object = this.liveObjects.get(id);
    return entry && (object ? { entry, object } : { entry });
  }

  private finishAsChanged(id: string): void {
    const { name } = this.pending.get(id)!;
    this.finish(id, { name, ...toFailure(entryChangedError(this.target.server, name)) });
  }

  private finish(id: string, result: RestoredEntry): void {
    this.pending.delete(id);
    this.results.set(result.name, result);
  }
}

/** Returns whether the account or the server had no room for an object, which other objects in flight may have taken. */
function mayFitAlone({ object }: Revision, { error, warnings }: WriteResult): boolean {
  // A warning means that its chunks could not be removed.
  if (object === undefined || object.size > maxConcurrentObjectBytes || warnings !== undefined) return false;
  const code = error?.serverCode;
  return code === serverCodes.accountResourcesExceeded || code === serverCodes.insufficientResources;
}
