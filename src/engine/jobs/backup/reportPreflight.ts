import { readFreeDiskBytes } from '../../disk/freeSpace';
import { temporaryFolderVariable, temporaryRoot } from '../../disk/temporaryPath';
import { messageOf } from '../../errors';
import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { Emit } from '../../progress';
import { traitsOf } from '../../storage/address';
import { formatBytes } from '../../util/text/format';
import type { BackupRequest } from './backupRequest';

/**
 * Reports which operations a snapshot blocks on this server version, and warns if the disk may be too small. Runs
 * before any transfer.
 */
export async function reportPreflight(
  api: JetStreamApi,
  streams: StreamInfo[],
  { backupFolder, parallel }: BackupRequest,
  emit: Emit,
): Promise<void> {
  emit({
    kind: 'message',
    level: 'info',
    text: `nats-server ${api.rules.version}: ${api.rules.snapshotRestrictions}`,
    brief: '',
  });
  const sizes = streams.map(({ state }) => state.bytes).sort((a, b) => b - a);
  const { isOnDisk } = traitsOf(backupFolder);
  // For object storage, only the archives in progress are on disk.
  const [folder, sizesOnDisk, subject] = isOnDisk
    ? [backupFolder, sizes, 'the streams']
    : [temporaryRoot(), sizes.slice(0, parallel), 'the streams that are kept in a temporary folder until their upload'];
  const bytes = sizesOnDisk.reduce((sum, size) => sum + size, 0);
  const free = await readFreeDiskBytes(folder).catch((error: unknown) => {
    emit({ kind: 'message', level: 'warning', text: `Could not determine free disk space: ${messageOf(error)}` });
    return undefined;
  });
  if (free === undefined || free > bytes) return;
  emit({
    kind: 'message',
    level: 'warning',
    text:
      `The backup may not fit: ${subject} contain ${formatBytes(bytes)}, and ${folder} has ` +
      `${formatBytes(free)} free. Archives are compressed, so they may still fit. ` +
      'A stream that does not fit is reported and left out of the backup.' +
      (isOnDisk ? '' : ` To use another disk, set ${temporaryFolderVariable}.`),
  });
}
