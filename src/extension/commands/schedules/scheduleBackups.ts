import { canHaveTimeOfDay, isTimeOfDay, type BackupSchedule } from '../../../engine';
import type { Contexts } from '../../services/contexts/contexts';
import type { Transfers } from '../../services/runs/transfers';
import {
  isRetentionRule,
  maxRetentionCount,
  maxIntervalHours,
  readSchedules,
  writeSchedule,
} from '../../services/schedules/scheduleSetting';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { describeRetention } from '../../ui/scheduleText';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { Command } from '../options/command';
import {
  flag,
  invalidOption,
  optionalText,
  rawOptions,
  rejectUnknownOptions,
  requiredInteger,
  requiredText,
  type RawOptions,
} from '../options/readOptions';
import { onlyContext } from '../options/selection';
import type { BackupPrompts } from '../backup/backupPrompts';
import { askHours, askRetention, askTimeOfDay } from './schedulePrompts';

/** Creates the command that sets, changes or removes the backup schedule of a context. */
export function scheduleBackups(
  { contexts, transfers, notifier }: { contexts: Contexts; transfers: Transfers; notifier: Notifier },
  contextPrompts: ContextPrompts,
  backupPrompts: BackupPrompts,
): Command<'scheduleBackups'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['context', 'hours', 'directory', 'data', 'timeOfDay', 'retention']);
      const raw = rawOptions(options);
      const context = requiredText(raw, 'context');
      const hours = requiredInteger(raw, 'hours', { min: 0, max: maxIntervalHours });
      if (hours === 0) return await writeSchedule(context);
      const optional = { ...readTimeOfDay(raw, hours), ...readRetention(raw) };
      // Reject an unknown context here, instead of failing at every backup.
      await contexts.store.read(context);
      const directory = transfers.backupFolder(optionalText(raw, 'directory'));
      await writeSchedule(context, { hours, directory, data: flag(raw, 'data', true), ...optional });
    },
    prompt: async (selection) => {
      const context = await contextPrompts.context(onlyContext(selection), t('Schedule backups of which context?'));
      if (context === undefined) return;
      const before = readSchedules().schedules.find((each) => each.context === context);
      const title = t('Schedule backups of {0}', context);
      const hours = await askHours(title, before);
      if (hours === 0) return await writeSchedule(context);
      if (hours === undefined || (await contextPrompts.contextToUse(context, '')) === undefined) return;
      const time = canHaveTimeOfDay(hours) ? await askTimeOfDay(title, hours, before?.timeOfDay) : {};
      if (time === undefined) return;
      const data = await backupPrompts.promptForData([context]);
      if (data === undefined) return;
      const kept = await askRetention(title, before?.retention);
      if (kept === undefined) return;
      const directory = before?.directory ?? (await backupPrompts.chooseFolder());
      if (directory === undefined) return;
      await writeSchedule(context, { hours, directory, data, ...time, ...kept });
      notifier.info(
        kept.retention === undefined
          ? t('Backups of {0} are scheduled. They are saved in {1} and kept until you prune them.', context, directory)
          : t(
              'Backups of {0} are scheduled. They are saved in {1} and pruned with the rule "{2}".',
              context,
              directory,
              describeRetention(kept.retention),
            ),
        notifier.showLog(),
      );
    },
  };
}

function readTimeOfDay({ timeOfDay }: RawOptions, hours: number): Pick<BackupSchedule, 'timeOfDay'> {
  if (timeOfDay === undefined) return {};
  if (!isTimeOfDay(timeOfDay)) throw invalidOption('timeOfDay', t('must be a time from 00:00 to 23:59'));
  if (!canHaveTimeOfDay(hours))
    throw invalidOption('timeOfDay', t('requires "hours" to be a divisor or a multiple of 24'));
  return { timeOfDay };
}

function readRetention({ retention }: RawOptions): Pick<BackupSchedule, 'retention'> {
  if (retention === undefined) return {};
  if (isRetentionRule(retention)) return { retention };
  throw invalidOption(
    'retention',
    t('must have one or more of "keepLast", "daily", "weekly" and "monthly", each from 1 to {0}', maxRetentionCount),
  );
}
