import { canHaveTimeOfDay, isTimeOfDay, predictFollowingBackup, type BackupSchedule } from '../../../engine';
import type { Services } from '../../createServices';
import {
  isRetentionRule,
  maxRetentionCount,
  maxIntervalHours,
  readSchedules,
  writeSchedule,
} from '../../services/schedules/scheduleSetting';
import { joinSentences } from '../../ui/describeFindings';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';
import { describeRetention, formatDueTime, type ScheduleState } from '../../ui/texts/scheduleText';
import type { ContextPrompts } from '../contexts/contextPrompts';
import {
  assertSavesMessages,
  consumerReadOptions,
  readConsumerReadOptions,
  readExpectResets,
} from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalString,
  readRequiredInteger,
  readRequiredString,
  type RawOptions,
} from '../options/readOptions';
import { getSingleContext } from '../options/selection';
import type { BackupPrompts } from '../backup/backupPrompts';
import {
  promptForContents,
  promptForIntervalHours,
  promptForScheduleRetention,
  promptForTimeOfDay,
} from './schedulePrompts';

type ScheduleCommandServices = Pick<Services, 'contexts' | 'transfers' | 'notifier' | 'schedules'>;

/** Creates the command that sets, changes or removes the backup schedule of a context. */
export function createScheduleBackupsCommand(
  { contexts, transfers, notifier, schedules }: ScheduleCommandServices,
  contextPrompts: ContextPrompts,
  backupPrompts: BackupPrompts,
): Command<'scheduleBackups'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, [
        'context',
        'hours',
        'directory',
        'data',
        'timeOfDay',
        'retention',
        'expectResets',
        ...consumerReadOptions,
      ]);
      const context = readRequiredString(raw, 'context');
      const hours = readRequiredInteger(raw, 'hours', { min: 0, max: maxIntervalHours });
      if (hours === 0) return await writeSchedule(context);
      const optionalSettings = { ...readTimeOfDay(raw, hours), ...readRetention(raw), ...readExpectResets(raw) };
      const contents = { data: readBooleanOption(raw, 'data', true), ...readConsumerReadOptions(raw) };
      assertSavesMessages(contents);
      // Reject an unknown context here, instead of failing at every backup.
      await contexts.store.read(context);
      const directory = transfers.backupFolder(readOptionalString(raw, 'directory'));
      await writeSchedule(context, {
        hours,
        directory,
        ...contents,
        ...optionalSettings,
      });
    },
    prompt: async (selection) => {
      const context = await contextPrompts.context(
        getSingleContext(selection),
        t('Schedule backups of which context?'),
      );
      if (context === undefined) return;
      const existingSchedule = readSchedules().schedules.find((each) => each.context === context);
      const title = t('Schedule backups of {0}', context);
      const hours = await promptForIntervalHours(title, existingSchedule);
      if (hours === 0) return await writeSchedule(context);
      if (hours === undefined || (await contextPrompts.chooseContextToConnect(context, '')) === undefined) return;
      const time = canHaveTimeOfDay(hours) ? await promptForTimeOfDay(title, hours, existingSchedule?.timeOfDay) : {};
      if (time === undefined) return;
      const contents = await promptForContents(title, existingSchedule);
      if (contents === undefined) return;
      const retentionChoice = await promptForScheduleRetention(title, existingSchedule?.retention);
      if (retentionChoice === undefined) return;
      const directory = await backupPrompts.chooseScheduleLocation(existingSchedule?.directory);
      if (directory === undefined) return;
      // Keep `expectResets`, which has no prompt.
      const declared = existingSchedule?.expectResets && { expectResets: existingSchedule.expectResets };
      const schedule = { context, hours, directory, ...contents, ...time, ...retentionChoice, ...declared };
      const state = await schedules.save(schedule);
      if (state !== undefined) confirmSchedule(state, notifier);
    },
  };
}

/** Shows when the backups run, where they are saved, and whether they are encrypted. */
function confirmSchedule(state: ScheduleState, notifier: Notifier): void {
  const { context, due, directory, data, isEncrypted, retention } = state;
  const now = Date.now();
  const timing =
    due > now
      ? t('Backups of {0} are scheduled, with the next run at {1}.', context, formatDueTime(due))
      : t(
          'Backups of {0} are scheduled, with a run now and the next at {1}.',
          context,
          formatDueTime(predictFollowingBackup(state, now)),
        );
  const storage = isEncrypted
    ? t('They are encrypted and saved in {0}.', directory)
    : t('They are not encrypted, and are saved in {0}.', directory);
  const pruning =
    retention === undefined
      ? t('They are kept until you prune them.')
      : t('They are pruned with the rule "{0}".', describeRetention(retention));
  notifier.info(
    joinSentences([timing, storage, pruning]),
    data && !isEncrypted
      ? createCommandAction(t('Set Up Encryption…'), 'setUpEncryption')
      : createCommandAction(t('Show Backup History'), 'showBackupHistory', { context }),
  );
}

function readTimeOfDay({ timeOfDay }: RawOptions, hours: number): Pick<BackupSchedule, 'timeOfDay'> {
  if (timeOfDay === undefined) return {};
  if (!isTimeOfDay(timeOfDay)) throw invalidOptionError('timeOfDay', t('must be a time from 00:00 to 23:59'));
  if (!canHaveTimeOfDay(hours))
    throw invalidOptionError('timeOfDay', t('requires "hours" to be a divisor or a multiple of 24'));
  return { timeOfDay };
}

function readRetention({ retention }: RawOptions): Pick<BackupSchedule, 'retention'> {
  if (retention === undefined) return {};
  if (isRetentionRule(retention)) return { retention };
  throw invalidOptionError(
    'retention',
    t(
      'must have one or more of "keepLast", "daily", "weekly" and "monthly", and optionally "keepDeletedDays", each from 1 to {0}',
      maxRetentionCount,
    ),
  );
}
