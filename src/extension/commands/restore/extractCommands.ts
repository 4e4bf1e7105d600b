import { homedir } from 'node:os';
import { Uri, type CancellationToken } from 'vscode';
import {
  assessExtraction,
  BackupError,
  detectFolderUsage,
  exportTgz,
  extractToStore,
  findStore,
  stoppedConfirmationText,
  type ExportTgzRequest,
  type ExtractedStream,
  type ExtractToStoreRequest,
  type ExtractToStoreResult,
  type ServerStore,
} from '../../../engine';
import type { Services } from '../../createServices';
import type { ApiCommandName } from '../../ids';
import { runSequentially } from '../../services/runs/cancellation';
import { summarizeJudgement } from '../../ui/describeFindings';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createStepActions, type Notifier } from '../../ui/notify';
import { pickOne, promptForText, runPromptSteps } from '../../ui/questions/ask';
import { chooseFolder, showOpenDialog } from '../../ui/questions/dialogs';
import { createTypedConfirmationStep } from '../../ui/questions/typedName';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveBackupPath, resolveWorkspacePath } from '../options/pathOptions';
import { checkOptionNames, readOptionalString, readRequiredString } from '../options/readOptions';
import { readConfigOption } from '../options/restoreOptions';
import type { Selection } from '../options/selection';
import { chooseRestoreSources, listGaps } from './chooseSources';
import type { RestoreSource } from './restoreSource';

/** Creates the command that exports streams from a backup as archives for a stopped server's data directory. */
export function createExportTgzCommand({
  runner,
  settings,
  backupSets,
  notifier,
}: ExtractionServices): Command<'exportTgz'> {
  const runExport = (request: Omit<ExportTgzRequest, 'parallel'>, token: CancellationToken | undefined) =>
    runner.run(
      t('Exporting streams as .tgz'),
      (ctx) => exportTgz({ ...request, parallel: settings.maxParallelTransfers() }, ctx),
      token,
    );
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['source', 'target', 'streams']);
      const streams = readStreamsOption(raw);
      const request = {
        source: resolveBackupPath(readRequiredString(raw, 'source')),
        target: resolveWorkspacePath(readRequiredString(raw, 'target'), 'target'),
        ...(streams === undefined ? {} : { streams }),
      };
      return await runExport(request, readToken(options));
    },
    prompt: async (selection) => {
      const sources = await chooseRestoreSources(selection, backupSets, 'export');
      if (sources === undefined) return;
      const target = await showOpenDialog({
        title: t('Select the destination folder'),
        openLabel: t('Export Here'),
        canSelectFiles: false,
        canSelectFolders: true,
        // In the workspace, Git would see the exported messages.
        defaultUri: Uri.file(homedir()),
      });
      if (target === undefined) return;
      const extract = ({ source, streams }: RestoreSource, token: CancellationToken) =>
        runExport({ source, streams, target }, token);
      const successMessages = {
        one: (stream: string) => t('{0} was exported to {1}.', stream, target),
        several: (streams: string) => t('{0} were exported to {1}.', streams, target),
      };
      await extractSequentially('exportTgz', sources, extract, successMessages, notifier);
    },
  };
}

const knownOptions = ['source', 'storeDirectory', 'account', 'streams', 'config', 'serverVersion', 'confirm'];
const title = t('Extract to Server Data Directory');

/** Creates the command that extracts streams from a backup into a stopped server's data directory. */
export function createExtractToStoreCommand(services: ExtractionServices): Command<'extractToStore'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, knownOptions);
      const streams = readStreamsOption(raw);
      const config = readConfigOption(raw['config']);
      const serverVersion = readOptionalString(raw, 'serverVersion');
      const confirm = readOptionalString(raw, 'confirm');
      const request = {
        source: resolveBackupPath(readRequiredString(raw, 'source')),
        storeDirectory: resolveWorkspacePath(readRequiredString(raw, 'storeDirectory'), 'storeDirectory'),
        account: readRequiredString(raw, 'account'),
        ...(streams === undefined ? {} : { streams }),
        ...(config === undefined ? {} : { config }),
        ...(serverVersion === undefined ? {} : { serverVersion }),
        ...(confirm === undefined ? {} : { confirm }),
      };
      return await runExtraction(services, request, readToken(options));
    },
    prompt: (selection) => promptAndExtract(selection, services),
  };
}

async function runExtraction(
  { runner, settings }: ExtractionServices,
  options: Omit<ExtractToStoreRequest, 'parallel'>,
  token: CancellationToken | undefined,
): Promise<ExtractToStoreResult> {
  const request = { ...options, parallel: settings.maxParallelTransfers() };
  return await runner.run(
    t('Extracting streams to {0}', options.storeDirectory),
    (ctx) => extractToStore(request, ctx),
    token,
  );
}

async function promptAndExtract(selection: Selection, services: ExtractionServices): Promise<void> {
  const sources = await chooseRestoreSources(selection, services.backupSets, 'extract');
  if (sources === undefined) return;
  const storeDirectory = await chooseFolder(
    t('Select the data directory (store_dir) of the stopped server'),
    t('Extract Here'),
  );
  if (storeDirectory === undefined) return;
  const store = await findStore(storeDirectory);
  const account = await chooseAccount(store);
  if (account === undefined || !(await confirmServerStopped(store))) return;
  const extract = ({ source, streams }: RestoreSource, token: CancellationToken) =>
    runExtraction(services, { source, streams, storeDirectory, account, confirm: stoppedConfirmationText }, token);
  const successMessages = {
    one: (stream: string) => t('{0} was extracted to {1}. Start the server to use it.', stream, store.path),
    several: (streams: string) => t('{0} were extracted to {1}. Start the server to use them.', streams, store.path),
  };
  await extractSequentially('extractToStore', sources, extract, successMessages, services.notifier);
}

/**
 * Returns the target account. If no account has a stream yet, the data directory may list no accounts, and the user must
 * type one.
 */
async function chooseAccount({ accounts }: ServerStore): Promise<string | undefined> {
  if (accounts.length === 1) return accounts[0];
  if (accounts.length > 1) {
    const choices = accounts.map((name) => ({ label: name, value: name }));
    return await pickOne(title, t('Into which account?'), choices);
  }
  const prompt = t(
    'Enter the account name from the server configuration, its public key (A…) in operator mode, or $G if the server has no accounts',
  );
  const validate = (text: string) => (text === '' ? t('Enter an account.') : undefined);
  return await promptForText(title, { prompt, value: '$G', validate });
}

/**
 * Asks the user to confirm that the server is stopped, if the operating system cannot determine whether the data
 * directory is in use. Otherwise returns true, because the extraction itself rejects a directory that is in use.
 */
async function confirmServerStopped({ path }: ServerStore): Promise<boolean> {
  const { openBy, uncertainty } = await detectFolderUsage(path);
  if (uncertainty === undefined || openBy.length > 0) return true;
  const prompt = t(
    '{0} Make sure that no server is using {1}, then type "{2}".',
    uncertainty,
    path,
    stoppedConfirmationText,
  );
  return await runPromptSteps(title, () => [createTypedConfirmationStep(stoppedConfirmationText, prompt)]);
}

type ExtractionServices = Pick<Services, 'runner' | 'settings' | 'backupSets' | 'notifier'>;

/** Success messages for one stream (`ORDERS`) and for several (`3 streams`). */
interface SuccessMessages {
  one(stream: string): string;
  several(streams: string): string;
}

/**
 * Extracts the sources sequentially. Reports the streams processed so far even if a later source fails or is canceled.
 */
async function extractSequentially(
  commandName: ApiCommandName,
  sources: readonly RestoreSource[],
  extract: (source: RestoreSource, token: CancellationToken) => Promise<{ streams: readonly ExtractedStream[] }>,
  successMessages: SuccessMessages,
  notifier: Notifier,
): Promise<void> {
  const extracted: ExtractedStream[] = [];
  try {
    await runSequentially(sources, async (source, token) => {
      extracted.push(...(await extract(source, token)).streams);
    });
  } finally {
    if (extracted.length > 0)
      reportExtractedStreams(commandName, extracted, listGaps(sources), successMessages, notifier);
  }
}

/** Reports the outcome of an extraction or export. */
function reportExtractedStreams(
  commandName: ApiCommandName,
  streams: readonly ExtractedStream[],
  gaps: readonly string[],
  successMessages: SuccessMessages,
  notifier: Notifier,
): void {
  const names = streams.filter(({ outcome }) => outcome === 'extracted').map(({ name }) => name);
  const [first] = names;
  const success =
    names.length > 1 ? successMessages.several(countOf(names.length, 'stream')) : first && successMessages.one(first);
  const summary = summarizeJudgement(assessExtraction(streams, gaps), success);
  const [cause, ...others] = streams.flatMap(({ outcome, error }) => (outcome === 'failed' && error) || []);
  // The notification of an error has room for one cause, whereas that of a result counts the others.
  if (success || others.length > 0) notifier.report(summary, ...createStepActions(streams));
  else if (cause !== undefined) notifier.error(commandName, new BackupError(cause.code, summary.text));
}
