import type { Advice } from '../../../nextStep';
import type { StreamRestoreResult } from '../../../results/runResults';
import type { UnreachedStreams } from './findUnreachedStreams';

/** The work that a repair does before it compares the server with its backups. */
export interface FinishedWork {
  /** The results of the restores and merges. */
  streams: StreamRestoreResult[];
  seconds: number;
  /** One sentence for each operation that was ended and has left its stream open. */
  finished: string[];
  /** The streams that no longer exist, because their unverified upload was discarded. */
  discarded: string[];
  /** The reason why a stream is left as it is, by its name. */
  obstacles: Map<string, Advice>;
  /** The reason why a missing stream stays closed unless the repair restores it, by its name. */
  reserved: Map<string, Advice>;
  /** The streams that interrupted merges had not reached. */
  unreached: UnreachedStreams[];
  /** The lines of the plans of a dry run. */
  preview: string[];
}

export function createFinishedWork(): FinishedWork {
  return {
    streams: [],
    seconds: 0,
    finished: [],
    discarded: [],
    obstacles: new Map(),
    reserved: new Map(),
    unreached: [],
    preview: [],
  };
}

/** Returns the reasons why the reserved streams that a repair has not restored are still closed. */
export function listStillReserved({ reserved }: FinishedWork, results: readonly StreamRestoreResult[]): Advice[] {
  const restored = new Set(results.flatMap(({ restoredAs, actual }) => (actual === undefined ? [] : restoredAs)));
  return [...reserved].flatMap(([stream, advice]) => (restored.has(stream) ? [] : advice));
}
