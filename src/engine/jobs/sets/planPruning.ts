import { resolve } from 'node:path';
import { findBackups } from '../../backupSet/read/findBackups';
import type { KnownSummaries } from '../../backupSet/read/knownSummaries';
import { toBackupError } from '../../errors';
import type { PrunedSet } from '../../results';
import { throwIfAborted } from '../../util/abort';
import { findOperationNeeding } from '../replace/record/findOperations';
import { rateSet, type Proved } from './rateSet';
import { newestFirst, Retention, type RetentionRule } from './retention';

export interface PruneRequest {
  /** Absolute. Each is looked at by itself, so that copies in another one take no place here. */
  folders: readonly string[];
  /** Only sets of this context; those of each by themselves when absent. */
  context?: string;
  rule: RetentionRule;
  proved?: Proved;
  summaries?: KnownSummaries;
  /** Milliseconds since 1970; the clock's unless told. */
  now?: number;
}

interface Found {
  directory: string;
  context: string;
  started: number;
}

/**
 * Says of each set in some folders whether it stays by a rule, and why. Nothing is removed. What is no set of ours, is being
 * written or cannot be read is not even mentioned.
 *
 * @returns by folder and context, the newest first
 * @throws BackupError `cancelled`
 */
export async function planPruning(request: PruneRequest, signal?: AbortSignal): Promise<PrunedSet[]> {
  const now = request.now ?? Date.now();
  const planned = new Map<string, PrunedSet>();
  for (const folder of new Set(request.folders.map((each) => resolve(each)))) {
    const found = await setsIn(folder, request, signal);
    for (const context of new Set(found.map((each) => each.context))) {
      const sets = found.filter((each) => each.context === context);
      const retention = new Retention(request.rule, now);
      for (const set of sets.toSorted(newestFirst)) {
        throwIfAborted(signal, 'Looking through the backups');
        const judged = await judge(set, retention, request.proved);
        // One folder may be in another one: what stays by either of them stays.
        if (planned.get(set.directory)?.action !== 'keep') planned.set(set.directory, judged);
      }
    }
  }
  return [...planned.values()];
}

async function setsIn(folder: string, request: PruneRequest, signal?: AbortSignal): Promise<Found[]> {
  const { summaries, context: wanted } = request;
  const sets: Found[] = [];
  const options = { ...(summaries === undefined ? {} : { summaries }), ...(signal === undefined ? {} : { signal }) };
  for await (const found of findBackups(folder, options)) {
    if (found.kind !== 'set') continue;
    const { context, started } = found.summary;
    if (wanted === undefined || context === wanted) {
      sets.push({ directory: found.path, context, started: Date.parse(started) });
    }
  }
  return sets;
}

async function judge(
  { directory, context, started }: Found,
  retention: Retention,
  proved?: Proved,
): Promise<PrunedSet> {
  const set = { directory, context, started: new Date(started).toISOString() };
  try {
    const { manifest, ...rated } = await rateSet(directory, proved);
    const { stays, why } = retention.judge(rated);
    const bytes = manifest.files.reduce((sum, { size }) => sum + size, 0);
    const operation = stays ? undefined : await findOperationNeeding(directory);
    if (operation !== undefined) {
      return { ...set, bytes, action: 'keep', why: `An unfinished operation on stream ${operation.stream} needs it.` };
    }
    return { ...set, bytes, action: stays ? 'keep' : 'remove', why };
  } catch (error) {
    return { ...set, bytes: 0, action: 'keep', why: `It cannot be looked through. ${toBackupError(error).message}` };
  }
}
