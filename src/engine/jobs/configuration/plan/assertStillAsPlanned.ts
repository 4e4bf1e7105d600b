import { readConfigurationFile } from '../../../backupSet/configuration/readConfigurationFile';
import { toUserConfiguration } from '../../../config/text/canonicalJson';
import { diffConfigurations } from '../../../config/fields/differences';
import type { EntityName } from '../../../config/names/entityKey';
import { BackupError, isBackupError } from '../../../errors';
import type { JsonObject } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { traitsOf } from '../../../storage/address';
import { inParallel } from '../../../util/async/inParallel';
import { optionName } from '../../../util/userTerms';
import { confirmationsOf, type ChangeEffect } from './confirmations';
import { isSent, type PlannedConfiguration } from './plan';
import { countConsumerMessagesAtRisk, countMessagesAtRisk } from './messagesAtRisk';

/** The user's consent to the effects of a plan. */
export interface Consent {
  /** Names of the confirmed streams. */
  confirmed: readonly string[];
  /** Names of the streams that may lose messages, because they are saved or the user has declined that. Default: `confirmed`. */
  mayLoseMessages?: readonly string[];
}

/**
 * Checks, immediately before an item is sent, that it still matches the plan, which may be minutes old. This prevents
 * reverting a concurrent change on the server, ignoring an edit to the file, or deleting newly arrived messages without
 * confirmation.
 *
 * @throws BackupError `changedMeanwhile`, `confirmationRequired`
 */
export async function assertStillAsPlanned(
  api: JetStreamApi,
  item: PlannedConfiguration,
  { confirmed, mayLoseMessages = confirmed }: Consent,
): Promise<void> {
  const { kind, stream, consumer, action } = item.change;
  const [required] = confirmationsOf(item.change);
  if (required !== undefined && !confirmed.includes(stream)) throw confirmationRequiredError(item, required.kind);
  const isLossAccepted = mayLoseMessages.includes(stream);
  await assertFileUnchanged(item);
  if (consumer !== undefined) {
    assertLiveConfigUnchanged(item, (await api.findConsumer(stream, consumer))?.config);
    if (action !== 'update' || isLossAccepted) return;
    const removed = await countConsumerMessagesAtRisk(api, await api.streamInfo(stream), item);
    if (removed !== undefined) throw unconfirmedLossError(item, removed.reason);
    return;
  }
  const current = await api.findStream(stream);
  assertLiveConfigUnchanged(item, current?.config);
  if (current === undefined || kind !== 'stream' || action !== 'update' || isLossAccepted) return;
  const removed = await countMessagesAtRisk(api, current, item.wanted);
  if (removed !== undefined) throw unconfirmedLossError(item, removed.reason);
}

/**
 * Returns the errors of the items whose file has changed since the plan was created, or which the plan would send
 * although they have changed on the server. A failed lookup is left to {@link assertStillAsPlanned}.
 */
export async function findStaleItems(
  api: JetStreamApi,
  items: readonly PlannedConfiguration[],
  signal: AbortSignal,
): Promise<Map<PlannedConfiguration, BackupError>> {
  const stale = await inParallel(items, maxConcurrentApiRequests, async (item) => {
    if (signal.aborted) return [];
    try {
      await assertFileUnchanged(item);
      if (isSent(item)) assertLiveConfigUnchanged(item, await readLiveConfig(api, item));
      return [];
    } catch (error) {
      return isBackupError(error) && error.code === 'changedMeanwhile' ? [[item, error] as const] : [];
    }
  });
  return new Map(stale.flat());
}

async function readLiveConfig(
  api: JetStreamApi,
  { change: { stream, consumer }, liveStream }: PlannedConfiguration,
): Promise<JsonObject | undefined> {
  if (consumer === undefined) return (await api.findStream(stream))?.config;
  if (liveStream === undefined) return undefined;
  try {
    return (await api.findConsumer(stream, consumer))?.config;
  } catch (error) {
    if (isBackupError(error) && error.code === 'streamNotFound') return undefined;
    throw error;
  }
}

/** Returns the label of a planned stream or consumer for use in messages. */
export function formatItemLabel({ change }: { change: EntityName }): string {
  return change.consumer === undefined
    ? `Stream ${change.stream}`
    : `Consumer ${change.consumer} of stream ${change.stream}`;
}

/** @throws BackupError `changedMeanwhile` if the server's configuration is not the one that was planned with. */
export function assertLiveConfigUnchanged(
  item: { change: EntityName; live?: JsonObject | undefined },
  current: JsonObject | undefined,
): void {
  const { live } = item;
  const isUnchanged =
    current === undefined || live === undefined
      ? current === live
      : diffConfigurations(toUserConfiguration(current), toUserConfiguration(live)).length === 0;
  if (isUnchanged) return;
  const text = `${formatItemLabel(item)} has changed on the server since the plan was created. Create the plan again.`;
  throw new BackupError('changedMeanwhile', text);
}

/** Checks that a local configuration file has not been edited since the plan was created. */
async function assertFileUnchanged(item: PlannedConfiguration): Promise<void> {
  const { file, sha256 } = item.source;
  if (sha256 === undefined || traitsOf(file).isMetered) return;
  const read = await readConfigurationFile(file);
  if ('parsed' in read && read.sha256 === sha256) return;
  const text = `${formatItemLabel(item)}: ${file} has changed since the plan was created. Create the plan again.`;
  throw new BackupError('changedMeanwhile', text);
}

function confirmationRequiredError(item: PlannedConfiguration, kind: ChangeEffect): BackupError {
  const { stream, deletes, steps } = item.change;
  if (kind === 'deletesMessages') return unconfirmedLossError(item, deletes?.reason ?? '');
  const label = formatItemLabel(item);
  const problems: Record<typeof kind, string> = {
    seals: `${label} was not updated, because sealing it cannot be undone.`,
    skipsMessages: `${label} was not created, because it would skip messages that it has not processed according to its backup.`,
    pausesPublishers: `${label} was not updated, because its publishers must be paused until its new replicas are ready.`,
    recreates: `Recreating stream ${stream} pauses its publishers.`,
  };
  const text = `${problems[kind]} To confirm, specify ${stream} in the option ${optionName('confirm')}.`;
  return new BackupError('confirmationRequired', text, { option: 'confirm', ...(steps && { steps }) });
}

function unconfirmedLossError(item: PlannedConfiguration, reason: string): BackupError {
  const opening = `${formatItemLabel(item)} was not updated, because the update would delete messages`;
  const advice = item.change.deletes
    ? `To proceed, confirm with the stream's name.`
    : `The plan did not show this. Create it again, and confirm with the stream's name.`;
  // The reason for passed jobs ends with the remedy that keeps them.
  const text =
    item.liveStream?.retention === 'workqueue'
      ? `${opening}: ${reason}. Confirm with the stream's name only if none of these jobs is needed.`
      : `${opening} (${reason}). ${advice}`;
  return new BackupError('confirmationRequired', text, { option: 'confirm' });
}
