import { truncateSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { contextFolderName } from '../../../../src/engine';
import { appendDrillRecord, updateDrillFailures } from '../../../../src/engine/catalog/logs/drillLog';
import { recordJobRun } from '../../../../src/engine/catalog/jobs/jobLog';
import { readManifest } from '../../../../src/engine/backupSet/manifest/manifestFile';
import { joinPath } from '../../../../src/engine/storage/address';
import { dayMs } from '../../catalog/catalogSets';

const now = Date.now();

export function daysAgo(days: number): number {
  return now - Math.round(days * dayMs);
}

/** Records a run of the job that backs up a whole account. */
export async function recordRun(location: string, ended: number, exitCode: number, summary = '', context = 'test') {
  const outcomes = { complete: 0, incomplete: 0, failed: 0 };
  const lastRun = { ended, exitCode, summary, durationMs: 1, bytes: 0, outcomes };
  const job = { scope: { data: true, consumers: true }, lastRun };
  await recordJobRun(joinPath(location, contextFolderName(context)), context, job, (error) => {
    throw error;
  });
}

/** Records a drill of a set, which passed unless it has problems by stream. */
export async function recordDrill(set: string, ended: number, problems: Record<string, string> = {}): Promise<void> {
  const { context, started, finished } = await readManifest(set);
  const failed = new Map(Object.entries(problems));
  await updateDrillFailures(
    { directory: set, started: Date.parse(started), finished: Date.parse(finished) },
    [],
    failed,
  );
  await appendDrillRecord(dirname(set), context, {
    ended: new Date(ended).toISOString(),
    sets: [basename(set)],
    ...(failed.size === 0
      ? { exitCode: 0, summary: 'The drill passed.' }
      : { exitCode: 4, summary: 'The drill failed.' }),
  });
}

export function truncateArchive(set: string, stream: string): void {
  truncateSync(join(set, 'data', stream, 'stream.tar.s2'), 3);
}
