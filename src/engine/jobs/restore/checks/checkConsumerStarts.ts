import { configuredStartSequence } from '../../../config/fields/consumerSettings';
import { BackupError } from '../../../errors';
import type { ServerRules } from '../../../nats/api/serverRules';
import type { StreamToRestore } from './targetServer';

/**
 * Checks that the server will not purge an interest stream while it restores a V2 archive. If a consumer's
 * `opt_start_seq` is beyond the next sequence, the server removes every message, including those that other consumers
 * need, and reports success (measured on 2.15.2).
 *
 * @throws BackupError `notSupported`
 */
export function checkConsumerStarts({ config, summary }: StreamToRestore, rules: ServerRules): void {
  if (rules.keepsMessagesBeforeLateConsumer) return;
  const { format, consumers, messages, lastSeq } = summary;
  if (format !== 'v2' || config.retention !== 'interest' || messages === 0) return;
  const late = consumers.find((consumer) => configuredStartSequence(consumer.config) > lastSeq + 1n);
  const isNeeded = consumers.some(({ position }) => position.delivered.stream < lastSeq || position.ackPending > 0);
  if (late === undefined || !isNeeded) return;
  const text =
    `Stream ${config.name}: nats-server ${rules.version} would remove all of its messages during the restore, because ` +
    `it has interest retention and the opt_start_seq of consumer ${late.name} is after its last message. Restore it ` +
    'to 2.15.3 or later. Alternatively, restore it with retention "limits", delete that consumer, and change the retention back.';
  throw new BackupError('notSupported', text);
}
