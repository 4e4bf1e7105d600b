import { assessDrill, BackupError, formatDrillReport, type DrillResult } from '../../../engine';
import { isPlainVersion } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { BackupSets } from '../../services/backups/backupSets';
import type { DrillOptions } from '../../services/backups/drills';
import { runSequentially } from '../../services/runs/cancellation';
import type { Transfers } from '../../services/runs/transfers';
import { t } from '../../ui/l10n';
import { withWaitingIndicator } from '../../ui/progress';
import { runPromptSteps, type Step } from '../../ui/questions/ask';
import { chooseBackup, recommendSets } from '../backup/chooseBackup';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveBackupPath } from '../options/pathOptions';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalString,
  readRequiredString,
  type RawOptions,
} from '../options/readOptions';
import { promptForPrivateKey } from '../storage/encryptionPrompts';

type DrillServices = Pick<Services, 'drills' | 'transfers' | 'backupSets' | 'keys' | 'notifier' | 'reports'>;

/** Creates the command that restores a backup into a throwaway local server and compares it. */
export function createRunDrillCommand(services: DrillServices): Command<'runDrill'> {
  const { drills, transfers, backupSets } = services;
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, [
        'source',
        'context',
        'directory',
        'streams',
        'serverVersion',
        'allowDownload',
      ]);
      return await drills.run({
        source: readSource(raw, transfers),
        streams: readStreamsOption(raw),
        serverVersion: readOptionalString(raw, 'serverVersion'),
        download: readBooleanOption(raw, 'allowDownload', false),
        token: readToken(options),
      });
    },
    prompt: async ({ sources }) => {
      const chosen = sources.length === 0 ? await chooseDrilledBackup(backupSets) : undefined;
      const selected = chosen === undefined ? sources : [{ source: chosen }];
      const version = selected.length === 0 ? undefined : await promptForServerVersion();
      if (version === undefined) return;
      await runSequentially(selected, ({ source, streams }, token) =>
        drillAndReport(services, {
          source,
          streams: streams?.map(({ name }) => name),
          ...version,
          download: 'prompt',
          token,
        }),
      );
    },
  };
}

async function chooseDrilledBackup(sets: BackupSets): Promise<string | undefined> {
  const recommendation = await withWaitingIndicator(t('Reading the backups'), recommendSets(sets));
  return await chooseBackup(sets, t('Drill which backup?'), 'data', { recommendation });
}

function readSource(raw: RawOptions, transfers: Transfers): DrillOptions['source'] {
  const source = readOptionalString(raw, 'source');
  if (source === undefined) {
    const context = readRequiredString(raw, 'context');
    return { context, location: transfers.backupFolder(readOptionalString(raw, 'directory')) };
  }
  const conflicting = ['context', 'directory'].find((option) => raw[option] !== undefined);
  if (conflicting !== undefined) throw invalidOptionError(conflicting, t('cannot be combined with "source"'));
  return resolveBackupPath(source);
}

/** Returns undefined if the user cancels. */
async function promptForServerVersion(): Promise<Pick<DrillOptions, 'serverVersion'> | undefined> {
  let isOtherVersion = false;
  let serverVersion: string | undefined;
  const choiceStep: Step = {
    kind: 'pick',
    prompt: t('Restore into a temporary local server of which version?'),
    choices: [
      { label: t('The version that wrote the backup'), value: false },
      { label: t('Another version…'), description: t('to test an upgrade'), value: true },
    ],
    apply: (value: boolean) => ([isOtherVersion, serverVersion] = [value, undefined]),
  };
  const versionStep: Step = {
    kind: 'text',
    prompt: t('Version of nats-server'),
    placeholder: '2.15.2',
    validate: (text) => (isPlainVersion(text.trim()) ? undefined : t('Enter a release number, such as 2.15.2.')),
    apply: (text) => (serverVersion = text.trim()),
  };
  const steps = () => (isOtherVersion ? [choiceStep, versionStep] : [choiceStep]);
  return (await runPromptSteps(t('Run Restore Drill'), steps)) ? { serverVersion } : undefined;
}

async function drillAndReport(services: DrillServices, options: DrillOptions): Promise<void> {
  const { drills, keys, notifier, reports } = services;
  const result = await drills.run(options);
  const { status, summary } = assessDrill(result);
  if (status === 'cancelled') return;
  await reports.show(t('Restore Drill'), formatDrillReport(result));
  const addKey = {
    title: t('Add Private Key…'),
    run: async () =>
      (await promptForPrivateKey(keys)) && (await drillAndReport(services, { ...options, token: undefined })),
  };
  const actions = lacksKey(result) ? [addKey] : [];
  if (status === 'ok') notifier.info(summary);
  else if (status === 'damaged') notifier.error('runDrill', new BackupError('restoredDiffers', summary), ...actions);
  else notifier.warn(summary, ...actions);
}

function lacksKey({ streams }: DrillResult): boolean {
  return streams.some(({ error }) => error?.code === 'keyRequired');
}
