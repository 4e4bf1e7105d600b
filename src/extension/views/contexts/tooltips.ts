import type { MarkdownString } from 'vscode';
import {
  describeReset,
  type AccountInfo,
  type ConsumerInfo,
  type ReplicaInfo,
  type StreamInfo,
  type StreamRepair,
  type VerifiedBackup,
} from '../../../engine';
import { bucketOf, formatBytes, groupDigits } from '../../../engine/helpers';
import type { UnreadLocation } from '../../services/backups/listedBackup';
import { formatCountUsage, formatByteUsage, describeConsumer } from '../../ui/texts/describeAccount';
import { describeLackOfBackups, mismatchOf } from '../../ui/dataLoss';
import { countOf, describeAge, describeTime, withLocalTimes } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip, type TooltipLine, type TooltipNote } from '../buildTooltip';
import type { RowMark } from './decorations';

/** Warnings and drift details that are shown at the top of a tooltip. */
interface TooltipRemarks {
  notes: readonly (TooltipNote | undefined)[];
  /** Tooltip lines for the fields whose live value differs from the configuration file. */
  changes: readonly TooltipLine[];
}

/** Returns the tooltip lines for the time, message count and location of a stream's last verified backup. */
export function formatBackupLines(
  backup: VerifiedBackup | undefined,
  unread: readonly UnreadLocation[],
): TooltipLine[] {
  const unreadLines = unread.map(({ error }): TooltipLine => [t('Unread backup location'), error.message]);
  if (backup === undefined) {
    const text = unread.length > 0 ? t('unknown') : t('none in the workspace or in opened folders');
    return [[t('Last verified backup'), text], ...unreadLines];
  }
  const { startedAt, messages, directory } = backup;
  const time = Date.parse(startedAt);
  const backupSummary = `${describeTime(time)}, ${describeAge(time, Date.now())}, ${countOf(messages, 'message')}`;
  return [[t('Last verified backup'), backupSummary], [t('Location'), directory], ...unreadLines];
}

/**
 * Returns the row decoration for a stream that has lost messages since its backup (a reset), or undefined if there is
 * no reset or the user has accepted it.
 */
export function createResetMark(backup: VerifiedBackup | undefined): RowMark | undefined {
  return backup?.reset === undefined ? undefined : { kind: 'reset', text: withLocalTimes(describeReset(backup)) };
}

/** Returns the mark of a stream whose repair plan has an open loss. */
export function createLossMark(repair: Partial<StreamRepair> = {}): RowMark | undefined {
  const { loss, backup } = repair;
  if (loss === undefined) return undefined;
  const mismatch = mismatchOf(repair);
  if (mismatch !== undefined) return { kind: 'reset', text: mismatch.text, label: t('backup mismatch') };
  const remedy =
    backup === undefined
      ? describeLackOfBackups([repair])
      : t(
          'The backup taken at {0} has {1} from before the loss.',
          backup.startedAt,
          countOf(backup.messages, 'message'),
        );
  return { kind: 'reset', text: withLocalTimes(`${t('The stream lost data: {0}.', loss.reason)} ${remedy}`) };
}

/**
 * Returns the tooltip note for an overdue backup.
 *
 * @param days The user's reminder threshold in days.
 */
export function createOverdueNote(days: number): TooltipNote {
  return { text: t('No verified backup in the last {0}. Run Back Up Streams to create one.', countOf(days, 'day')) };
}

export function buildStreamTooltip(
  { config, state, cluster, created }: StreamInfo,
  remarks: TooltipRemarks & { backup: readonly TooltipLine[] },
): MarkdownString {
  const mirror = config.mirror?.['name'];
  const sources = config.sources?.map((source) => source['name']).filter((name) => typeof name === 'string');
  return buildTooltip(
    config.name,
    [
      ...remarks.changes,
      ...remarks.backup,
      [t('Subjects'), config.subjects?.join(', ')],
      [t('Mirror of'), typeof mirror === 'string' ? mirror : ''],
      [t('Sources'), sources?.join(', ')],
      [
        t('Keys, including deleted ones'),
        bucketOf(config.name)?.kind === 'kv' ? groupDigits(state.subjectCount ?? 0) : '',
      ],
      [t('Messages'), groupDigits(state.messages)],
      [t('Bytes'), formatBytes(state.bytes)],
      [t('Sequences'), state.lastSeq === 0n ? '' : t('{0} to {1}', state.firstSeq, state.lastSeq)],
      [t('Interior deletes'), state.numDeleted > 0 ? groupDigits(state.numDeleted) : ''],
      [t('Last message'), state.messages > 0 ? formatServerTime(state.lastTime) : ''],
      [t('Consumers'), groupDigits(state.consumerCount)],
      [t('Storage'), config.storage],
      [t('Retention'), config.retention],
      [t('Replicas'), String(config.num_replicas ?? 1)],
      [t('Leader'), cluster?.leader],
      [t('Created'), formatServerTime(created)],
    ],
    ...remarks.notes,
  );
}

export function buildConsumerTooltip(consumer: ConsumerInfo, remarks: TooltipRemarks): MarkdownString {
  const { position, config } = consumer;
  const filter = config['filter_subject'];
  return buildTooltip(
    consumer.name,
    [
      ...remarks.changes,
      [t('State'), describeConsumer(consumer)],
      [t('Filter'), typeof filter === 'string' ? filter : ''],
      [
        t('Delivered up to'),
        t('stream sequence {0}, consumer sequence {1}', position.delivered.stream, position.delivered.consumer),
      ],
      [
        t('Ack floor'),
        t('stream sequence {0}, consumer sequence {1}', position.ackFloor.stream, position.ackFloor.consumer),
      ],
      [t('Replicas'), config.num_replicas ? String(config.num_replicas) : t('same as the stream')],
      [t('Leader'), consumer.cluster?.leader],
      [t('Created'), formatServerTime(consumer.created)],
    ],
    ...remarks.notes,
  );
}

export function buildAccountTooltip(account: AccountInfo, server: string): MarkdownString {
  const { limits } = account;
  return buildTooltip(t('JetStream account'), [
    [t('File storage'), formatByteUsage(account.storage, limits.maxStorage)],
    [t('Memory storage'), formatByteUsage(account.memory, limits.maxMemory)],
    [t('Streams'), formatCountUsage(account.streams, limits.maxStreams, groupDigits)],
    [t('Consumers'), formatCountUsage(account.consumers, limits.maxConsumers, groupDigits)],
    [t('Domain'), account.domain],
    [t('Server'), server],
  ]);
}

export function buildReplicaTooltip(replica: ReplicaInfo): MarkdownString {
  const seconds = Number(replica.active) / 1e9;
  return buildTooltip(replica.name, [
    [t('State'), replica.offline ? t('offline') : replica.current ? t('current') : t('not current')],
    [t('Behind the leader'), replica.lag > 0 ? countOf(replica.lag, 'operation') : ''],
    [t('Last seen'), replica.active === 0 ? '' : t('{0} s before the last refresh', seconds.toFixed(1))],
  ]);
}

/** Formats a server timestamp like the other times in the interface. */
function formatServerTime(time: string | undefined): string {
  const ms = Date.parse(time ?? '');
  return Number.isNaN(ms) ? '' : describeTime(ms);
}
