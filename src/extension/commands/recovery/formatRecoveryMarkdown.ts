import {
  describeLimitsInReach,
  describeReset,
  restorableBackupOf,
  type RecoveryReport,
  type SavedStream,
  type StreamRecovery,
} from '../../../engine';
import { escapeMarkdown, mapYielding } from '../../../engine/helpers';
import { joinWithAnd } from '../../ui/format';
import { t } from '../../ui/l10n';
import {
  compareBySeverity,
  formatRecoveryStatus,
  formatRecoveryStatusCounts,
} from '../../ui/texts/recoveryStatusLabels';
import { describeMetaGroup } from '../../ui/texts/recoveryTexts';

/**
 * Formats a recovery report as Markdown for sharing: the totals, then each stream with its recovery status and the
 * reason.
 */
export async function formatRecoveryMarkdown(
  report: RecoveryReport,
  simulatedLostServers: readonly string[],
): Promise<string> {
  const { context, at, serverVersion, streams, servers, notKnown, onlyInBackups = [] } = report;
  const meta = describeMetaGroup(report, simulatedLostServers.length > 0);
  const lines = [
    `# ${t('Recovery report for {0}', escapeMarkdown(context))}`,
    '',
    t(
      'Assessed at {0}, nats-server {1}. {2}.',
      at,
      escapeMarkdown(serverVersion),
      formatRecoveryStatusCounts(streams) || t('No streams'),
    ),
    ...(simulatedLostServers.length === 0
      ? []
      : ['', t('**This report simulates the loss of {0}.**', joinWithAnd(simulatedLostServers.map(escapeMarkdown)))]),
    ...(meta === undefined ? [] : ['', meta.seen]),
    '',
    `| ${t('Stream')} | ${t('Status')} | ${t('Current replicas')} | ${t('Last verified backup')} | ${t('Reason')} |`,
    '| --- | --- | --- | --- | --- |',
    ...(await mapYielding(streams.toSorted(compareBySeverity), (stream) => formatStreamRow(stream, report))),
    '',
    `| ${t('Server')} | ${t('State')} |`,
    '| --- | --- |',
    ...servers.map(({ name, online, offlineSince }) => {
      const offlineText = offlineSince === undefined ? t('offline') : t('offline since {0}', offlineSince);
      const state = simulatedLostServers.includes(name) ? t('simulated loss') : online ? t('online') : offlineText;
      return `| ${escapeMarkdown(name)} | ${state} |`;
    }),
    ...(onlyInBackups.length === 0
      ? []
      : ['', t('Deleted or lost streams that still exist in backups:'), '', ...onlyInBackups.map(formatSavedStream)]),
    ...(report.closedStreams ?? []).flatMap(({ text }) => ['', escapeMarkdown(text)]),
    ...(report.limitsInReach ? ['', escapeMarkdown(describeLimitsInReach(report.limitsInReach))] : []),
    ...notKnown.flatMap((each) => ['', escapeMarkdown(each)]),
    '',
  ];
  // A report is shared across time zones, so its times stay in UTC.
  return lines.join('\n').replaceAll(/(T\d\d:\d\d:\d\d)\.\d+Z/g, '$1Z');
}

function formatSavedStream({ name, lastVerifiedBackup: backup, repair }: SavedStream): string {
  return backup.reset === undefined
    ? `- ${escapeMarkdown(name)}, ${backup.startedAt}`
    : `- ${escapeMarkdown(name)}: ${escapeMarkdown(describeReset(backup, repair))}`;
}

function formatStreamRow(stream: StreamRecovery, { unreadLocations }: RecoveryReport): string {
  const { name, current, replicas, lastVerifiedBackup, why } = stream;
  const backup =
    restorableBackupOf(lastVerifiedBackup)?.startedAt ?? (unreadLocations === undefined ? t('none') : t('unknown'));
  return `| ${escapeMarkdown(name)} | ${formatRecoveryStatus(stream)} | ${t('{0} of {1}', current, replicas)} | ${backup} | ${escapeMarkdown(why)} |`;
}
