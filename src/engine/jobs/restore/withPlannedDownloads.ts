import { withDownloads, type Downloads } from '../run/downloads';
import type { OperationContext } from '../run/operationContext';
import type { PlannedStream, RestorePlan } from './plan/restorePlan';

/**
 * Runs a plan with local copies of its remote archives and increments, and removes the copies afterward. A copy that has expired since
 * the plan was created is downloaded again before `body` changes anything, and must be the archive that was verified.
 *
 * @throws BackupError An error of a download, before `body` runs.
 */
export async function withPlannedDownloads<T>(
  plan: RestorePlan,
  ctx: OperationContext,
  body: (plan: RestorePlan) => Promise<T>,
): Promise<T> {
  const needed = plan.streams.flatMap(({ action, upload }) => {
    const isUploaded = action === 'restore' || action === 'replace';
    if (!isUploaded || upload?.download === undefined) return [];
    return upload.source.isIncrement === true ? upload.source : { ...upload.source, sha256: upload.download.sha256 };
  });
  return await withDownloads(ctx, async (downloads) => {
    try {
      await downloads.fetch(needed);
      return await body({ ...plan, streams: plan.streams.map((planned) => withCurrentCopy(planned, downloads)) });
    } finally {
      await downloads.discard(plan.downloads ?? []);
    }
  });
}

function withCurrentCopy(planned: PlannedStream, downloads: Downloads): PlannedStream {
  const { upload } = planned;
  const copy = downloads.copyOf(upload?.source.archivePath);
  if (upload?.download === undefined || copy === undefined) return planned;
  const { path, sha256, identity, merged } = copy;
  // Merging the same archives again gives the same content, but not the same bytes.
  const content = merged && { sha256, summary: { ...upload.summary, archiveBytes: merged.summary.archiveBytes } };
  return { ...planned, upload: { ...upload, ...content, download: { path, sha256 }, identity } };
}
