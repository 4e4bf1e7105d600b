import { isTimeOfDay, type BackupSchedule, type RetentionRule } from '../../../engine';
import { isValidIntervalHours, maxIntervalHours } from '../../services/schedules/scheduleSetting';
import { t } from '../../ui/l10n';
import { pickOne, promptForText, runPromptSteps } from '../../ui/questions/ask';
import { describeIntervalHours, describeRetention } from '../../ui/texts/scheduleText';
import { promptForRetentionRule } from '../sets/retentionRule';

const presetIntervalHours = [1, 6, 12, 24];

/** Prompts for the interval in hours. Returns 0 to end the schedule, or undefined if the user cancels. */
export async function promptForIntervalHours(
  title: string,
  existingSchedule: BackupSchedule | undefined,
): Promise<number | undefined> {
  const offeredHours = [
    ...new Set([...presetIntervalHours, ...(existingSchedule ? [existingSchedule.hours] : [])]),
  ].sort((a, b) => a - b);
  const choices = [
    ...offeredHours.map((value) => ({
      label: describeIntervalHours(value),
      description: value === existingSchedule?.hours ? t('current') : '',
      value,
    })),
    { label: t('Another number of hours…'), value: 'other' as const },
    ...(existingSchedule
      ? [{ label: t('End the schedule'), description: t('existing backups are kept'), value: 0 }]
      : []),
  ];
  const prompt = t('How often should backups run while VS Code is open?');
  const picked = await pickOne<number | 'other'>(title, prompt, choices, existingSchedule?.hours ?? 24);
  return picked === 'other' ? await promptForCustomHours(title) : picked;
}

async function promptForCustomHours(title: string): Promise<number | undefined> {
  const entered = await promptForText(title, {
    prompt: t('Hours between backups'),
    validate: (text) =>
      isValidIntervalHours(Number(text)) ? undefined : t('Type a whole number from 1 to {0}.', maxIntervalHours),
  });
  return entered === undefined ? undefined : Number(entered);
}

/** Prompts for the optional time of day. Returns undefined if the user cancels. */
export async function promptForTimeOfDay(
  title: string,
  hours: number,
  current: string | undefined,
): Promise<Pick<BackupSchedule, 'timeOfDay'> | undefined> {
  let timeOfDay = '';
  const normalize = (text: string) => text.trim().replace(/^\d:/, '0$&');
  const isAnswered = await runPromptSteps(title, () => [
    {
      kind: 'text',
      prompt:
        hours < 24
          ? t(
              'Local time of one of the daily backups. Leave it empty to measure the interval from the previous backup.',
            )
          : t('Local time of day. Leave it empty to measure the interval from the previous backup.'),
      placeholder: '02:30',
      value: current ?? '',
      validate: (text) =>
        normalize(text) === '' || isTimeOfDay(normalize(text)) ? undefined : t('Enter a time from 00:00 to 23:59.'),
      apply: (text) => (timeOfDay = normalize(text)),
    },
  ]);
  if (!isAnswered) return undefined;
  return timeOfDay === '' ? {} : { timeOfDay };
}

/** Prompts for what each backup saves. Keeps `memoryStreams`, which has no prompt. Returns undefined if the user cancels. */
export async function promptForContents(
  title: string,
  current: BackupSchedule | undefined,
): Promise<Pick<BackupSchedule, 'data' | 'incremental' | 'memoryStreams'> | undefined> {
  const choices = [
    {
      label: t('Configuration and data'),
      detail: t('Backs up and verifies each stream with its messages and consumers, so that it can be restored.'),
      value: 'full',
    },
    {
      label: t('Only what has changed'),
      description: t('incremental'),
      detail: t('Saves new messages after a first full backup. Creates a temporary consumer on the server.'),
      value: 'incremental',
    },
    {
      label: t('Configuration only'),
      detail: t('Saves the current stream settings. For files to keep in Git, use "Export Configuration".'),
      value: 'configuration',
    },
  ];
  const active = current?.data === false ? 'configuration' : current?.incremental ? 'incremental' : 'full';
  const picked = await pickOne(title, t('What should each backup include?'), choices, active);
  if (picked === undefined) return undefined;
  if (picked === 'configuration') return { data: false };
  return {
    data: true,
    ...(picked === 'incremental' && { incremental: true }),
    ...(current?.memoryStreams !== undefined && { memoryStreams: current.memoryStreams }),
  };
}

/** Prompts for the optional retention rule. Returns undefined if the user cancels. */
export async function promptForScheduleRetention(
  title: string,
  current: RetentionRule | undefined,
): Promise<Pick<BackupSchedule, 'retention'> | undefined> {
  const choices = [
    ...(current
      ? [{ label: t('Keep the current rule'), description: describeRetention(current), value: 'current' }]
      : []),
    { label: t('Keep all backups'), value: 'all' },
    {
      label: t('Delete old backups using a retention rule…'),
      detail: t(
        'After each scheduled backup, permanently deletes the backups of this context that the rule does not keep, including manual backups.',
      ),
      value: 'rule',
    },
  ];
  const picked = await pickOne(title, t('Delete old backups automatically?'), choices);
  if (picked === undefined) return undefined;
  if (picked === 'all') return {};
  const retention = picked === 'current' ? current : await promptForRetentionRule(title);
  return retention && { retention };
}
