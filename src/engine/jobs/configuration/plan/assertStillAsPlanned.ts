import { readConfigurationFile } from '../../../backupSet/configuration/readConfigurationFile';
import { toUserConfiguration } from '../../../config/text/canonicalJson';
import { diffConfigurations } from '../../../config/fields/differences';
import { BackupError } from '../../../errors';
import type { JsonObject } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { traitsOf } from '../../../storage/address';
import type { ApplyRequest, PlannedConfiguration } from './plan';
import { countConsumerMessagesAtRisk, countMessagesAtRisk } from './messagesAtRisk';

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
  { confirmed }: Pick<ApplyRequest, 'confirmed'>,
): Promise<void> {
  const { kind, stream, consumer, action, deletes } = item.change;
  const isConfirmed = confirmed.includes(stream);
  if (deletes !== undefined && !isConfirmed) throw confirmationRequiredError(item, deletes.reason);
  await assertFileUnchanged(item);
  if (consumer !== undefined) {
    assertLiveConfigUnchanged(item, (await api.findConsumer(stream, consumer))?.config);
    if (action !== 'update' || isConfirmed) return;
    const removed = await countConsumerMessagesAtRisk(api, await api.streamInfo(stream), item);
    if (removed !== undefined) throw confirmationRequiredError(item, removed.reason);
    return;
  }
  const current = await api.findStream(stream);
  assertLiveConfigUnchanged(item, current?.config);
  if (current === undefined || kind !== 'stream' || action !== 'update' || isConfirmed) return;
  const removed = await countMessagesAtRisk(api, current, item.wanted);
  if (removed !== undefined) throw confirmationRequiredError(item, removed.reason);
}

/** Returns the label of a planned stream or consumer for use in messages. */
export function formatItemLabel({ change }: PlannedConfiguration): string {
  return change.consumer === undefined
    ? `Stream ${change.stream}`
    : `Consumer ${change.consumer} of stream ${change.stream}`;
}

function assertLiveConfigUnchanged(item: PlannedConfiguration, current: JsonObject | undefined): void {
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

function confirmationRequiredError(item: PlannedConfiguration, reason: string): BackupError {
  const text =
    `${formatItemLabel(item)} was not updated, because the update would delete messages (${reason}). ` +
    (item.change.deletes
      ? `To proceed, confirm with the stream's name.`
      : `The plan did not show this. Create it again, and confirm with the stream's name.`);
  return new BackupError('confirmationRequired', text, { option: 'confirm' });
}
