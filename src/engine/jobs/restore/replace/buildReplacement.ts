import { isInsideFolder } from '../../../util/isInsideFolder';
import type { Replacement } from '../../journal/operationRecord';
import type { PlannedStream, RestorePlan } from '../plan/restorePlan';

/**
 * Returns the details needed to plan the restore of this stream again. A plan can combine streams from several sources.
 */
export function buildReplacement({ plan, planned }: { plan: RestorePlan; planned: PlannedStream }): Replacement {
  const { source, backups } = plan;
  const { name, renamedFrom = name, upload, nextSequence, merge } = planned;
  if (upload === undefined) return { source, stream: renamedFrom, overrides: {} };
  const clearedFields = Object.fromEntries(Object.keys(upload.source.config).map((field) => [field, null]));
  const { archivePath, folder } = upload.source;
  const { filter = merge?.options.filter, rename } = upload.rewritten?.changes ?? {};
  const { until, subjects } = filter ?? {};
  // A merge is repeated with the stream as it is then, so it records the user's options instead of their effect.
  const nextSeq = merge ? merge.options.nextSequence?.seq : nextSequence && upload.summary.lastSeq + 1n;
  return {
    // The record must outlive the temporary copy of a packed backup.
    source:
      backups.find((backup) => backup.contains(archivePath))?.packedFile ??
      (isInsideFolder(source, archivePath) ? source : folder),
    stream: renamedFrom,
    overrides: merge?.options.overrides ?? { config: { ...clearedFields, ...upload.config } },
    inactive: planned.outputs === 'inactive',
    ...(rename && { renameBuckets: true }),
    ...(until && { until: 'seq' in until ? String(until.seq) : until.time }),
    ...(subjects && { subjects }),
    ...(nextSeq !== undefined && { nextSequence: String(nextSeq) }),
  };
}
