import type { BackupSchedule } from '../../../engine';
import type { Contexts } from '../../services/contexts/contexts';
import type { Transfers } from '../../services/runs/transfers';
import { isHours, mostHours, readSchedules, writeSchedule } from '../../services/schedules/scheduleSetting';
import { askSteps, pickOne } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { describeHours } from '../../ui/scheduleText';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { Command } from '../options/command';
import { flag, optionalText, rawOptions, refuseOthers, requiredInteger, requiredText } from '../options/readOptions';
import { onlyContext } from '../options/selection';
import type { BackupPrompts } from './backupPrompts';

const usualHours = [1, 6, 12, 24];

/** Sets, changes or ends the schedule of a context. */
export function scheduleBackups(
  { contexts, transfers, notifier }: { contexts: Contexts; transfers: Transfers; notifier: Notifier },
  contextPrompts: ContextPrompts,
  backupPrompts: BackupPrompts,
): Command<'scheduleBackups'> {
  return {
    run: async (options) => {
      refuseOthers(options, ['context', 'hours', 'directory', 'data']);
      const raw = rawOptions(options);
      const context = requiredText(raw, 'context');
      const hours = requiredInteger(raw, 'hours', { min: 0, max: mostHours });
      if (hours === 0) return await writeSchedule(context);
      // A context that is not there is refused now, rather than at every backup.
      await contexts.store.read(context);
      const directory = transfers.backupFolder(optionalText(raw, 'directory'));
      await writeSchedule(context, { hours, directory, data: flag(raw, 'data', true) });
    },
    prompt: async (selection) => {
      const context = await contextPrompts.context(onlyContext(selection), t('Schedule backups of which context?'));
      if (context === undefined) return;
      const before = readSchedules().schedules.find((each) => each.context === context);
      const hours = await askHours(context, before);
      if (hours === 0) return await writeSchedule(context);
      if (hours === undefined || (await contextPrompts.contextToUse(context, '')) === undefined) return;
      const data = await backupPrompts.withData([context]);
      if (data === undefined) return;
      const directory = before?.directory ?? (await backupPrompts.chooseFolder());
      if (directory === undefined) return;
      await writeSchedule(context, { hours, directory, data });
      notifier.info(
        t('Backups of {0} are scheduled. They go to {1} and stay until you prune them.', context, directory),
        notifier.showLog(),
      );
    },
  };
}

/** @returns 0 to end the schedule; undefined where the person gave up */
async function askHours(context: string, before: BackupSchedule | undefined): Promise<number | undefined> {
  const title = t('Schedule backups of {0}', context);
  const offered = [...new Set([...usualHours, ...(before ? [before.hours] : [])])].sort((a, b) => a - b);
  const choices = [
    ...offered.map((value) => ({
      label: describeHours(value),
      description: value === before?.hours ? t('current') : '',
      value,
    })),
    { label: t('Another number of hours…'), value: 'other' as const },
    ...(before ? [{ label: t('End the schedule'), description: t('the backups stay'), value: 0 }] : []),
  ];
  const prompt = t('How often, while VS Code is open?');
  const picked = await pickOne<number | 'other'>(title, prompt, choices, before?.hours ?? 24);
  return picked === 'other' ? await typeHours(title) : picked;
}

async function typeHours(title: string): Promise<number | undefined> {
  let hours: number | undefined;
  await askSteps(title, () => [
    {
      kind: 'text',
      prompt: t('Hours between two backups'),
      validate: (text) => (isHours(Number(text)) ? undefined : t('Type a whole number from 1 to {0}.', mostHours)),
      apply: (text) => (hours = Number(text)),
    },
  ]);
  return hours;
}
