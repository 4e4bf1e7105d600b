import type { OrphanedConfiguration } from '../../backupSet/configuration/orphanedConfigurations';
import { isServerOwnedConsumer } from '../../config/names/serverOwned';
import type { BackupConfigurationResult } from '../../results/configurationResults';
import { toBackupError, toPlainError } from '../../errors';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { inParallel } from '../../util/async/inParallel';

interface OrphanConfirmation {
  /** Files whose stream or consumer does not exist, according to the server. */
  confirmed: OrphanedConfiguration[];
  /** Files whose stream or consumer exists, although a listing omitted it. */
  existing: Set<OrphanedConfiguration>;
  /** Streams and consumers whose lookup failed. Their files are in neither `confirmed` nor `existing`. */
  failed: BackupConfigurationResult['failed'];
}

/**
 * Queries the server for each stream or consumer that was missing from a listing. A listing of several pages can skip
 * entries while others are deleted, and a cluster can report an outdated consumer count, so absence from a listing is
 * not enough to remove a file that the caller has not reviewed.
 */
export async function confirmOrphans(
  api: JetStreamApi,
  files: readonly OrphanedConfiguration[],
): Promise<OrphanConfirmation> {
  const outcomes = await inParallel(files, maxConcurrentApiRequests, (file) =>
    isMissing(api, file).catch(toBackupError),
  );
  const confirmation: OrphanConfirmation = { confirmed: [], existing: new Set(), failed: [] };
  for (const [index, file] of files.entries()) {
    const { stream, consumer } = file;
    const outcome = outcomes[index];
    if (outcome === true) confirmation.confirmed.push(file);
    else if (outcome === false) confirmation.existing.add(file);
    else
      confirmation.failed.push({ stream, ...(consumer !== undefined && { consumer }), error: toPlainError(outcome) });
  }
  return confirmation;
}

async function isMissing(api: JetStreamApi, { stream, consumer }: OrphanedConfiguration): Promise<boolean> {
  if ((await api.findStream(stream)) === undefined) return true;
  if (consumer === undefined) return false;
  const found = await api.findConsumer(stream, consumer);
  // Earlier releases also wrote files for the server's own consumers.
  return found === undefined || isServerOwnedConsumer(found.config);
}
