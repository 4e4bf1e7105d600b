import type { Memento } from 'vscode';
import type { FailedRestore, RestoreResult } from '../../../engine';

const storageKey = 'failedRestores';

/** Maximum number of failed restores recorded across all contexts. The oldest are dropped first. */
const maxEntries = 200;

interface FailedRestoreEntry extends FailedRestore {
  context: string;
  stream: string;
}

/**
 * Records restores from this machine that failed and left something on the server. After the servers of a cluster
 * restart, this record is the only way to distinguish such a leftover from an application's empty stream.
 */
export class FailedRestores {
  constructor(private readonly memento: Memento) {}

  /** Returns the failed restores of a context, keyed by stream name. */
  of(context: string): Map<string, FailedRestore> {
    const contextEntries = this.entries().filter((entry) => entry.context === context);
    return new Map(contextEntries.map(({ stream, began: startedAt, ended }) => [stream, { began: startedAt, ended }]));
  }

  /**
   * Records what a restore left behind. A successful restore clears the record of an earlier failure. Never throws, so
   * that a full local disk does not change the outcome of a restore.
   */
  async record(context: string, startedAt: Date, { streams }: RestoreResult): Promise<void> {
    const attemptedStreams = streams.filter(({ outcome }) => outcome !== 'skipped' && outcome !== 'updated');
    if (attemptedStreams.length === 0) return;
    const names = new Set(attemptedStreams.map(({ restoredAs }) => restoredAs));
    const others = this.entries().filter((entry) => entry.context !== context || !names.has(entry.stream));
    const times = { began: startedAt.toISOString(), ended: new Date().toISOString() };
    // A restore that the server acknowledged is a regular stream. A leftover that is not confirmed to come from this
    // restore may belong to another client.
    const withLeftovers = attemptedStreams.filter(
      ({ leftBehind, actual }) => (leftBehind === 'name' || leftBehind === 'partial') && actual === undefined,
    );
    const entries = [...others, ...withLeftovers.map(({ restoredAs: stream }) => ({ context, stream, ...times }))];
    await Promise.resolve(this.memento.update(storageKey, entries.slice(-maxEntries))).catch(() => undefined);
  }

  private entries(): readonly FailedRestoreEntry[] {
    return this.memento.get<FailedRestoreEntry[]>(storageKey, []);
  }
}
