import { appendFile, mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Memento } from 'vscode';
import {
  identifyProcess,
  omitFromOutline,
  outlineRestore,
  restoredNamesOf,
  type RestoreOutline,
  type Owner,
  type RestorePlan,
} from '../../../engine';

const storageKey = 'jetstream.runningRestores';

/** A restore that a window has started. */
export interface RestoreNote extends RestoreOutline {
  id: string;
  context: string;
  owner: Owner;
}

/** Returns the names that the streams of a note have on the server. */
export function listNotedStreams({ steps, existingSteps }: RestoreOutline): string[] {
  return [...steps, ...existingSteps].flatMap(restoredNamesOf);
}

/** Remembers the restores of this window while they run, because a reload leaves no other trace of them on this machine. */
export class RunningRestores {
  /** The restores that were running when this window was last closed or reloaded, without the streams that are done by now. */
  interrupted: readonly RestoreNote[];
  private isClosing = false;

  /** @param progressFolder Has a file for each note, because `storage` loses the updates of a window that is closing. */
  constructor(
    private readonly storage: Memento,
    private readonly progressFolder: string,
  ) {
    this.interrupted = this.read();
  }

  /** Runs the restore of a plan. `restore` must pass each stream that it has replaced or merged to its argument. */
  async track<T>(plan: RestorePlan, restore: (onReplaced: (stream: string) => void) => Promise<T>): Promise<T> {
    const { context } = plan;
    const outline = await outlineRestore(plan);
    if (outline === undefined) return await restore(() => undefined);
    const note = { ...outline, id: crypto.randomUUID(), context, owner: identifyProcess() };
    // A reload between two updates would lose these streams from both the earlier notes and this one.
    await this.write([...this.omit(context, listNotedStreams(note)), note]);
    let progress = Promise.resolve();
    try {
      return await restore((stream) => void (progress = progress.then(() => this.recordFinished(note, stream))));
    } finally {
      await progress;
      if (!this.isClosing) await this.forget(note);
    }
  }

  /** Returns the existing streams that the run of a note is known to have replaced or merged. Never throws. */
  async readFinished(note: RestoreNote): Promise<Set<string>> {
    const text = await readFile(this.progressFileOf(note), 'utf8').catch(() => '');
    // A line that was cut off could be the name of another stream.
    return new Set(text.split('\n').slice(0, -1));
  }

  /** Removes streams from all notes of a context, and drops the notes that have none left. */
  async removeStreams(context: string, streams: readonly string[]): Promise<void> {
    const notes = this.omit(context, streams);
    if (this.read().some((note) => note.context === context)) await this.write(notes);
  }

  /** Returns the remainder of an interrupted restore, even if its note has been forgotten. Undefined if no stream is left. */
  findRemainder({ id }: RestoreNote): RestoreNote | undefined {
    return this.interrupted.find((each) => each.id === id);
  }

  has({ id }: RestoreNote): boolean {
    return this.read().some((each) => each.id === id);
  }

  async forget({ id }: RestoreNote): Promise<void> {
    await this.write(this.read().filter((each) => each.id !== id));
  }

  /** Keeps the notes of the restores that the closing of the window cancels. */
  close(): void {
    this.isClosing = true;
  }

  /** Removes streams from {@link interrupted}, and returns the stored notes without them. */
  private omit(context: string, streams: readonly string[]): RestoreNote[] {
    const names = new Set(streams);
    const update = (notes: readonly RestoreNote[]) =>
      notes
        .map((note) => (note.context === context ? { ...note, ...omitFromOutline(note, names) } : note))
        .filter((note) => listNotedStreams(note).length > 0);
    this.interrupted = update(this.interrupted);
    return update(this.read());
  }

  private read(): RestoreNote[] {
    // A note that 0.9.0 stored has no originals.
    return this.storage
      .get<RestoreNote[]>(storageKey, [])
      .map((note) => ({ ...note, originals: { ...note.originals } }));
  }

  /** Never throws, because a restore must not depend on its note. */
  private async write(notes: readonly RestoreNote[]): Promise<void> {
    const dropped = this.read().filter(({ id }) => notes.every((each) => each.id !== id));
    try {
      await this.storage.update(storageKey, notes.length === 0 ? undefined : notes);
      for (const note of dropped) await rm(this.progressFileOf(note), { force: true });
    } catch {
      // A closing window rejects the update. The next one then has the notes, and needs their files.
    }
  }

  /** Never throws. A finished stream that is not recorded is offered again, but no longer matches its original. */
  private async recordFinished(note: RestoreNote, stream: string): Promise<void> {
    await mkdir(this.progressFolder, { recursive: true })
      .then(() => appendFile(this.progressFileOf(note), `${stream}\n`))
      .catch(() => undefined);
  }

  private progressFileOf({ id }: RestoreNote): string {
    return join(this.progressFolder, `${id}.txt`);
  }
}
