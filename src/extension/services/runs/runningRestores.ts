import type { Memento } from 'vscode';
import {
  identifyProcess,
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

/** Remembers the restores of this window while they run, because a reload leaves no other trace of them on this machine. */
export class RunningRestores {
  /** The restores that were running when this window was last closed or reloaded. */
  readonly interrupted: readonly RestoreNote[];
  private isClosing = false;

  constructor(private readonly storage: Memento) {
    this.interrupted = this.read();
  }

  /** Runs the restore of a plan. */
  async track<T>(plan: RestorePlan, restore: () => Promise<T>): Promise<T> {
    const outline = outlineRestore(plan);
    if (outline === undefined) return await restore();
    const note = { ...outline, id: crypto.randomUUID(), context: plan.context, owner: identifyProcess() };
    const isRepeated = ({ context, steps }: RestoreNote) =>
      context === note.context &&
      steps.flatMap(restoredNamesOf).some((name) => Object.hasOwn(note.lastSequences, name));
    await this.write([...this.read().filter((each) => !isRepeated(each)), note]);
    try {
      return await restore();
    } finally {
      if (!this.isClosing) await this.forget(note);
    }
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

  private read(): RestoreNote[] {
    return this.storage.get<RestoreNote[]>(storageKey, []);
  }

  /** Never throws, because a restore must not depend on its note. */
  private async write(notes: readonly RestoreNote[]): Promise<void> {
    await this.storage.update(storageKey, notes.length === 0 ? undefined : notes).then(undefined, () => undefined);
  }
}
