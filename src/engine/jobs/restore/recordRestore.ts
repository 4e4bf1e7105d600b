import { contextFolderIn } from '../../backupSet/layout/names';
import { appendRestoreRecord } from '../../catalog/logs/restoreLog';
import type { RestoreResult, StreamRestoreResult } from '../../results/runResults';
import { countOf } from '../../util/text/format';
import { deploymentOf } from '../server/knownServer';
import { assessRestore, findOriginal } from './assessRestore';
import { describeMergeOmissions } from './plan/merge/describeMerge';
import { isChanged, type RestorePlan } from './plan/restorePlan';
import type { ReplaceRequest } from './replace/replaceStream';

/** Adds a restore to the history of its target's context, and of the context that took its backups. Never throws. */
export async function recordRestore(
  {
    settings: { context },
    safetyFolder,
    otherLocations = [],
  }: Pick<ReplaceRequest, 'settings' | 'safetyFolder' | 'otherLocations'>,
  plan: RestorePlan,
  result: RestoreResult,
): Promise<void> {
  const { summary, findings } = assessRestore(context, result);
  const errors = findings.filter(({ severity }) => severity === 'error');
  const firstErrors = new Map(errors.toReversed().map(({ stream, text }) => [stream, text]));
  const archives = new Map(
    plan.streams.map(({ name, merge, upload }) => [name, (merge ?? upload)?.source.archivePath]),
  );
  const streams = result.streams
    .filter(({ outcome }) => outcome !== 'skipped' && outcome !== 'updated')
    .map((stream) => {
      const archive = archives.get(stream.restoredAs);
      const backup = plan.backups.find((each) => archive !== undefined && each.contains(archive));
      const problem = firstErrors.get(stream.restoredAs) ?? stream.error?.message;
      return {
        name: stream.restoredAs,
        source: backup?.path ?? plan.source,
        effect: describeEffect(stream),
        ...(problem !== undefined && { problem }),
      };
    });
  // A run whose plan rejected every stream has sent nothing to the server.
  if (streams.length === 0 || !plan.streams.some(isChanged)) return;
  const record = { time: Date.now(), summary, target: deploymentOf(plan.server), streams };
  const origin = await plan.backups[0]?.findBackedUpContext().catch(() => undefined);
  const folders = [safetyFolder, ...otherLocations].flatMap((location) =>
    [context, origin ?? context].map((each) => contextFolderIn(location, each)),
  );
  for (const folder of new Set(folders)) await appendRestoreRecord(folder, record).catch(() => undefined);
}

function describeEffect({ restoredAs, outcome, expected, merged, replaced }: StreamRestoreResult): string {
  const done = merged
    ? `Merged ${countOf(merged.returned, merged.unit)} into ${restoredAs}.`
    : `Restored ${restoredAs} with ${countOf(expected.messages, 'message')}.`;
  const omissions = merged ? describeMergeOmissions(merged) : [];
  return [
    (outcome === 'restored' || merged?.returned) && done,
    ...omissions,
    replaced && findOriginal(restoredAs, replaced).text,
  ]
    .filter(Boolean)
    .join(' ');
}
