import { isBackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { unavailableStreamError } from './streamAvailability';

/**
 * Reads a stream, and returns undefined only if it has been deleted. A cluster also replies "not found" for a stream that
 * its server is still loading.
 *
 * @throws BackupError `timeout` if the stream is assigned but not available
 */
export async function findAssignedStream(api: JetStreamApi, stream: string): Promise<StreamInfo | undefined> {
  const info = await api.findStream(stream);
  if (info !== undefined || !api.clustered) return info;
  const names = await api.streamNames().catch((error: unknown): string[] => {
    if (isBackupError(error) && error.code === 'permissionDenied') return [];
    throw error;
  });
  if (names.includes(stream)) throw unavailableStreamError(stream);
  return undefined;
}
