import { window, workspace } from 'vscode';
import { BackupError } from '../../../engine';
import { stringifyJson } from '../../../engine/helpers';
import type { RecoveryRowCommandName } from '../../ids';
import type { Recoveries, ShownRecovery } from '../../services/recovery/recoveries';
import { pickMany, pickOne } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { RowCommand } from '../options/command';
import { onlyContext } from '../options/selection';
import { recoveryMarkdown } from './recoveryMarkdown';
import type { SystemContexts } from './systemContexts';

/** Creates the commands that act on the account shown in the Recovery view. */
export function recoveryRowCommands(
  recoveries: Recoveries,
  systems: SystemContexts,
): Readonly<Record<RecoveryRowCommandName, RowCommand>> {
  return {
    chooseSystemContext: async (selection) => {
      const context = onlyContext(selection) ?? recoveries.shown?.context;
      if (context === undefined) return;
      if ((await systems.choose(context)) === undefined) return;
      await recoveries.show(context);
    },
    supposeLoss: async () => {
      const { report, context } = shownOf(recoveries);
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
      const { report, context, supposed } = shownOf(recoveries);
      const form = await pickOne(t('Recovery report for {0}', context), t('Select a format'), [
        { label: t('Markdown'), value: 'markdown' },
        { label: 'JSON', value: 'json' },
      ]);
      if (form === undefined) return;
      const json = () => `${stringifyJson(report, 2)}\n`;
      const content = form === 'json' ? json() : recoveryMarkdown(report, supposed);
      await window.showTextDocument(await workspace.openTextDocument({ language: form, content }), { preview: false });
    },
  };
}

function shownOf(recoveries: Recoveries): ShownRecovery & Required<Pick<ShownRecovery, 'report'>> {
  const { shown } = recoveries;
  if (shown?.report !== undefined) return { ...shown, report: shown.report };
  throw new BackupError('internal', t('No context has been assessed yet. Assess recovery for a context first.'));
}
