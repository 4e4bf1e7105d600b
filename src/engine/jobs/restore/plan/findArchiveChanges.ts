import type { SourceStream } from '../../../backupSet/read/source';
import type { ArchiveSummary } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { ArchiveChanges } from '../../../transfer/threads/rewriteTask';
import { withOverrides } from '../../configuration/plan/overrides';
import { exceedsMaxPayload } from '../../run/notRestorable';
import { findBucketRename } from '../rewrite/renameBucket';
import type { RestoreRequest } from './restorePlan';

/**
 * Returns the changes that an archive needs before it is restored under `name`, or undefined if it needs none.
 *
 * @param summary The archive's summary, if it is already known.
 */
export function findArchiveChanges(
  { filter, renameBuckets, overrides }: RestoreRequest,
  { rules: { readsArchiveV2 }, server }: Pick<JetStreamApi, 'rules' | 'server'>,
  source: SourceStream,
  name: string,
  summary?: ArchiveSummary,
): ArchiveChanges | undefined {
  const { config = { name: source.name } } = source;
  const sent = withOverrides({ ...config, name }, overrides);
  const rename = renameBuckets === true ? findBucketRename(config, sent) : undefined;
  // If another server handles the restore, the connected server's limit is the best estimate of that server's.
  const isTooLarge =
    summary !== undefined && sent.storage !== 'memory' && exceedsMaxPayload(summary, server.maxPayload);
  const needsV1 = !readsArchiveV2 || isTooLarge;
  const isReadable = !needsV1 || summary?.format !== 'v2';
  if (filter === undefined && rename === undefined && isReadable) return undefined;
  return { ...(filter && { filter }), ...(rename && { rename }), ...(needsV1 && { format: 'v1' }) };
}
