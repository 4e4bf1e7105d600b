import { window, workspace } from 'vscode';
import {
  BackupError,
  describeReset,
  restorableBackupOf,
  type RecoveryReport,
  type SavedStream,
  type StreamRecovery,
} from '../../../engine';
import { escapeMarkdown, mapYielding, stringifyJson } from '../../../engine/helpers';
import type { CommandNameIn } from '../../commandSpecs';
import type { Services } from '../../createServices';
import type { ContextRecovery } from '../../services/recovery/contextRecovery';
import type { Recoveries } from '../../services/recovery/recoveries';
import { joinWithAnd } from '../../ui/format';
import { t } from '../../ui/l10n';
import { pickMany, pickOne } from '../../ui/questions/ask';
import {
  formatRecoveryStatusCounts,
  formatRecoveryStatus,
  compareBySeverity,
} from '../../ui/texts/recoveryStatusLabels';
import { describeMetaGroup } from '../../ui/texts/recoveryTexts';
import type { RowCommand } from '../options/command';
import { getSingleContext } from '../options/selection';
import type { SystemContexts } from './systemContexts';

/** Creates the commands that act on the account shown in the Recovery view. */
export function createRecoveryRowCommands(
  { recoveries, reports }: Pick<Services, 'recoveries' | 'reports'>,
  systemContexts: SystemContexts,
): Readonly<Record<CommandNameIn<'recovery'>, RowCommand>> {
  return {
    chooseSystemContext: async (selection) => {
      const context = getSingleContext(selection) ?? recoveries.shown?.context;
      if (context === undefined) return;
      if ((await systemContexts.choose(context)) === undefined) return;
      await recoveries.show(context);
    },
    supposeLoss: async () => {
      const { recovery, report } = getShownRecovery(recoveries);
      if (report.servers.length === 1) return await recovery.simulateLoss(report.servers.map(({ name }) => name));
      const { supposed } = recovery.shown;
      const choices = report.servers
        .filter(({ name, online }) => online || supposed.includes(name))
        .map(({ name }) => ({ label: name, value: name }));
      const title = t('Simulate server loss in {0}', recovery.context);
      const lost = await pickMany(title, t('Which servers?'), choices, supposed);
      if (lost !== undefined) await recovery.simulateLoss(lost);
    },
    sortRecovery: async () => {
      const order = await pickOne(t('Sort streams'), t('Sort by'), [
        { label: t('Severity'), value: 'verdict' as const },
        { label: t('Name'), value: 'name' as const },
        {
          label: t('Age of the last verified backup'),
          detail: t('Streams without a backup come first.'),
          value: 'backup' as const,
        },
      ]);
      if (order !== undefined) recoveries.sortBy(order);
    },
    endSupposition: async () => await recoveries.viewed?.simulateLoss([]),
    openRecoveryReport: async () => {
      const { recovery, report } = getShownRecovery(recoveries);
      const { context, supposed: simulatedLostServers } = recovery.shown;
      const title = t('Recovery report for {0}', context);
      const format = await pickOne(title, t('Select a format'), [
        { label: t('Preview'), description: t('to read'), value: 'preview' },
        { label: t('Markdown'), description: t('to save or share'), value: 'markdown' },
        { label: 'JSON', description: t('to save for a program'), value: 'json' },
      ]);
      if (format === undefined) return;
      const formatJson = () => `${stringifyJson(report, 2)}\n`;
      const content = format === 'json' ? formatJson() : await formatRecoveryMarkdown(report, simulatedLostServers);
      if (format === 'preview') return await reports.show(title, content);
      await window.showTextDocument(await workspace.openTextDocument({ language: format, content }), {
        preview: false,
      });
    },
  };
}

function getShownRecovery(recoveries: Recoveries): { recovery: ContextRecovery; report: RecoveryReport } {
  const { viewed: recovery } = recoveries;
  if (recovery?.shown.report !== undefined) return { recovery, report: recovery.shown.report };
  throw new BackupError('internal', t('No context has been assessed yet. Assess recovery for a context first.'));
}

/**
 * Formats a recovery report as Markdown for sharing: the totals, then each stream with its recovery status and the
 * reason.
 */
async function formatRecoveryMarkdown(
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
