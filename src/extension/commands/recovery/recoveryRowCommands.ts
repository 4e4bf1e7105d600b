import { window, workspace } from 'vscode';
import { BackupError } from '../../../engine';
import { stringifyJson } from '../../../engine/helpers';
import type { RecoveryRowCommandName } from '../../ids';
import type { Recoveries, ShownRecovery } from '../../services/recovery/recoveries';
import { pickMany, pickOne } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { MarkdownReports } from '../../ui/markdownReports';
import type { RowCommand } from '../options/command';
import { getSingleContext } from '../options/selection';
import { formatRecoveryMarkdown } from './formatRecoveryMarkdown';
import type { SystemContexts } from './systemContexts';

/** Creates the commands that act on the account shown in the Recovery view. */
export function createRecoveryRowCommands(
  { recoveries, reports }: { recoveries: Recoveries; reports: MarkdownReports },
  systemContexts: SystemContexts,
): Readonly<Record<RecoveryRowCommandName, RowCommand>> {
  return {
    chooseSystemContext: async (selection) => {
      const context = getSingleContext(selection) ?? recoveries.shown?.context;
      if (context === undefined) return;
      if ((await systemContexts.choose(context)) === undefined) return;
      await recoveries.show(context);
    },
    supposeLoss: async () => {
      const { report, context } = getShownRecovery(recoveries);
      if (report.servers.length === 1) return await recoveries.simulateLoss(report.servers.map(({ name }) => name));
      const online = report.servers.filter((server) => server.online).map(({ name }) => ({ label: name, value: name }));
      const lost = await pickMany(t('Simulate server loss in {0}', context), t('Which servers?'), online);
      if (lost !== undefined) await recoveries.simulateLoss(lost);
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
    endSupposition: () => recoveries.simulateLoss([]),
    openRecoveryReport: async () => {
      const { report, context, supposed: simulatedLostServers } = getShownRecovery(recoveries);
      const title = t('Recovery report for {0}', context);
      const format = await pickOne(title, t('Select a format'), [
        { label: t('Preview'), description: t('to read'), value: 'preview' },
        { label: t('Markdown'), description: t('to save or share'), value: 'markdown' },
        { label: 'JSON', description: t('to save for a program'), value: 'json' },
      ]);
      if (format === undefined) return;
      const formatJson = () => `${stringifyJson(report, 2)}\n`;
      const content = format === 'json' ? formatJson() : formatRecoveryMarkdown(report, simulatedLostServers);
      if (format === 'preview') return await reports.show(title, content);
      await window.showTextDocument(await workspace.openTextDocument({ language: format, content }), {
        preview: false,
      });
    },
  };
}

function getShownRecovery(recoveries: Recoveries): ShownRecovery & Required<Pick<ShownRecovery, 'report'>> {
  const { shown } = recoveries;
  if (shown?.report !== undefined) return { ...shown, report: shown.report };
  throw new BackupError('internal', t('No context has been assessed yet. Assess recovery for a context first.'));
}
