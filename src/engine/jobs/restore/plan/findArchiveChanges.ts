import type { SourceStream } from '../../../backupSet/read/source';
import type { ArchiveFormat } from '../../../model';
import type { ServerRules } from '../../../nats/api/serverRules';
import type { ArchiveChanges } from '../../../transfer/threads/rewriteTask';
import { withOverrides } from '../../configuration/plan/overrides';
import { findBucketRename } from '../rewrite/renameBucket';
import type { RestoreRequest } from './restorePlan';

/**
 * Returns the changes that an archive needs before it is restored under `name`, or undefined if it needs none.
 *
 * @param format The archive's format, if it is already known.
 */
export function findArchiveChanges(
  { filter, renameBuckets, overrides }: RestoreRequest,
  { readsArchiveV2 }: ServerRules,
  source: SourceStream,
  name: string,
  format?: ArchiveFormat,
): ArchiveChanges | undefined {
  const { config = { name: source.name } } = source;
  const rename =
    renameBuckets === true ? findBucketRename(config, withOverrides({ ...config, name }, overrides)) : undefined;
  const isReadable = readsArchiveV2 || format !== 'v2';
  if (filter === undefined && rename === undefined && isReadable) return undefined;
  return { ...(filter && { filter }), ...(rename && { rename }), ...(!readsArchiveV2 && { format: 'v1' }) };
}
