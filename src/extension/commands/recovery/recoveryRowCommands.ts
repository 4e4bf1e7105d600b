import { window, workspace } from 'vscode';
import { BackupError, type RecoveryReport } from '../../../engine';
import { stringifyJson } from '../../../engine/helpers';
import type { CommandNameIn } from '../../commandSpecs';
import type { Services } from '../../createServices';
import type { ContextRecovery } from '../../services/recovery/contextRecovery';
import type { Recoveries } from '../../services/recovery/recoveries';
import { t } from '../../ui/l10n';
import { pickMany, pickOne } from '../../ui/questions/ask';
import type { RowCommand } from '../options/command';
import { getSingleContext } from '../options/selection';
import { dismissConsumers } from './dismissConsumers';
import { formatRecoveryMarkdown } from './formatRecoveryMarkdown';
import type { SystemContexts } from './systemContexts';

/** Creates the commands that act on the account shown in the Recovery view. */
export function createRecoveryRowCommands(
  { recoveries, reports, requests, notifier }: Pick<Services, 'recoveries' | 'reports' | 'requests' | 'notifier'>,
  systemContexts: SystemContexts,
): Readonly<Record<CommandNameIn<'recovery'>, RowCommand>> {
  return {
    chooseSystemContext: async (selection) => {
      const context = getSingleContext(selection) ?? recoveries.shown?.context;
      if (context === undefined) return;
      if ((await systemContexts.choose(context)) === undefined) return;
      await recoveries.show(context);
    },
    dismissConsumers: (selection) => dismissConsumers({ recoveries, requests, notifier }, selection),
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
