import type { CancellationToken } from 'vscode';
import {
  assessDrill,
  BackupError,
  formatDrillReport,
  identifySource,
  isBackupError,
  type DrillResult,
  type VerifyResult,
} from '../../../engine';
import { escapeInvisible, isPlainVersion } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { BackupSets } from '../../services/backups/backupSets';
import type { DrillOptions } from '../../services/backups/drills';
import { runSequentially } from '../../services/runs/cancellation';
import type { Transfers } from '../../services/runs/transfers';
import { t } from '../../ui/l10n';
import { createCommandAction } from '../../ui/notify';
import { withWaitingIndicator } from '../../ui/progress';
import { runPromptSteps, type Step } from '../../ui/questions/ask';
import { chooseBackup, recommendSets } from '../backup/chooseBackup';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveAbsolutePath, resolveBackupPath } from '../options/pathOptions';
import {
  asRawOptions,
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalString,
  readRequiredString,
  type RawOptions,
} from '../options/readOptions';
import type { SelectedSource } from '../options/selection';
import { readSourceDisplayName } from '../options/sourceNames';
import { promptForPrivateKey } from '../storage/encryptionPrompts';
import { summarizeVerification } from './summarizeVerification';

/** Creates the command that verifies a backup without a server. */
export function createVerifyBackupCommand({
  verifier,
  backupSets: sets,
  keys,
  notifier,
}: Pick<Services, 'verifier' | 'backupSets' | 'keys' | 'notifier'>): Command<'verifyBackup'> {
  const verifyAndReport = async (source: string, token?: CancellationToken): Promise<void> => {
    const result = await verifier.verify(source, token);
    const addKey = {
      title: t('Add Private Key…'),
      run: async () => (await promptForPrivateKey(keys)) && (await verifyAndReport(source)),
    };
    // Not translated: capitalizes only a leading English "the", which is known not to be part of a name.
    const summary = summarizeVerification(result, (await describeVerifiedBackup(result)).replace(/^the /, 'The '));
    const findOther = createCommandAction(t('Show Backup History'), 'showBackupHistory', { source });
    if (isBackupError(summary))
      notifier.error('verifyBackup', summary, summary.code === 'keyRequired' ? addKey : findOther);
    else if (summary !== undefined) {
      const lacksKey = result.archives.some(({ notDecrypted }) => notDecrypted);
      notifier.report(summary, ...(lacksKey ? [addKey] : summary.needsAttention ? [findOther] : []));
    }
  };
  return {
    run: async (options) => {
      checkOptionNames(options, ['source']);
      const source = resolveAbsolutePath(readRequiredString(asRawOptions(options), 'source'));
      return await verifier.verify(source, readToken(options));
    },
    prompt: async ({ sources }) => {
      const chosen = sources.length === 0 ? await chooseBackup(sets, t('Verify which backup?'), 'data') : undefined;
      const selected = chosen === undefined ? sources.flatMap(pathsOf) : [chosen];
      await runSequentially(new Set(selected), verifyAndReport);
    },
  };
}

/** Returns the paths to verify. A stream row selects only that stream. */
function pathsOf({ source, streams }: SelectedSource): string[] {
  return streams?.map(({ path = source }) => path) ?? [source];
}

/**
 * Returns the display name of the verified backup. If a single stream of a backup set was verified, the name consists
 * of the stream name and the set name instead of the folder name.
 */
async function describeVerifiedBackup({ source, archives }: VerifyResult): Promise<string> {
  const [firstArchive] = archives;
  const { path, set } = await identifySource(source);
  if (firstArchive === undefined || archives.length > 1 || set === undefined || set.path === path)
    return await readSourceDisplayName(source);
  return t('{0} in {1}', escapeInvisible(firstArchive.stream), await readSourceDisplayName(set.path));
}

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
  const showReport = {
    title: t('Show Report'),
    run: () => reports.show(t('Restore Drill'), formatDrillReport(result)),
  };
  const actions = lacksKey(result) ? [addKey, showReport] : [showReport];
  if (status === 'ok') notifier.info(summary, showReport);
  else if (status === 'damaged') notifier.error('runDrill', new BackupError('restoredDiffers', summary), ...actions);
  else notifier.warn(summary, ...actions);
}

function lacksKey({ streams }: DrillResult): boolean {
  return streams.some(({ error }) => error?.code === 'keyRequired');
}
