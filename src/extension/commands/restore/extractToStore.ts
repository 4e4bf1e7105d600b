import type { CancellationToken } from 'vscode';
import { findStore, stoppedWord, findFolderUsers, type ServerStore } from '../../../engine';
import type { BackupSets } from '../../services/backups/backupSets';
import type { Extractions } from '../../services/backups/extractions';
import { askSteps, pickOne } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { typedNameStep } from '../../ui/questions/typedName';
import { chooseFolder } from '../backup/chooseBackup';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { optionalText, rawOptions, rejectUnknownOptions, requiredText } from '../options/readOptions';
import { absolutePath, readConfig } from '../options/restoreOptions';
import type { Selection } from '../options/selection';
import { chooseExtractSources } from './chooseSources';
import type { RestoreSource } from './restoreSource';
import { extractSequentially } from './extractSequentially';

const knownOptions = ['source', 'storeDirectory', 'account', 'streams', 'config', 'serverVersion', 'confirm'];
const title = t('Extract to Server Data Directory');

/** Creates the command that extracts streams from a backup into a stopped server's data directory. */
export function extractToStore(
  extractions: Extractions,
  sets: BackupSets,
  notifier: Notifier,
): Command<'extractToStore'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, knownOptions);
      const raw = rawOptions(options);
      const streams = readStreamsOption(raw);
      const config = readConfig(raw['config']);
      const serverVersion = optionalText(raw, 'serverVersion');
      const confirm = optionalText(raw, 'confirm');
      const request = {
        source: absolutePath(requiredText(raw, 'source')),
        storeDirectory: absolutePath(requiredText(raw, 'storeDirectory'), 'storeDirectory'),
        account: requiredText(raw, 'account'),
        ...(streams === undefined ? {} : { streams }),
        ...(config === undefined ? {} : { config }),
        ...(serverVersion === undefined ? {} : { serverVersion }),
        ...(confirm === undefined ? {} : { confirm }),
      };
      return await extractions.extractToStore(request, readToken(options));
    },
    prompt: (selection) => promptFor(selection, extractions, sets, notifier),
  };
}

async function promptFor(
  selection: Selection,
  extractions: Extractions,
  sets: BackupSets,
  notifier: Notifier,
): Promise<void> {
  const sources = await chooseExtractSources(selection, sets, 'extract');
  if (sources === undefined) return;
  const storeDirectory = await chooseFolder(
    t('Select the data directory (store_dir) of the stopped server'),
    t('Extract Here'),
  );
  if (storeDirectory === undefined) return;
  const store = await findStore(storeDirectory);
  const account = await chooseAccount(store);
  if (account === undefined || !(await confirmStopped(store))) return;
  const extract = ({ source, streams }: RestoreSource, token: CancellationToken) =>
    extractions.extractToStore({ source, streams, storeDirectory, account, confirm: stoppedWord }, token);
  const done = {
    one: (stream: string) => t('{0} was extracted to {1}. Start the server to use it.', stream, store.path),
    several: (streams: string) => t('{0} were extracted to {1}. Start the server to use them.', streams, store.path),
  };
  await extractSequentially('extractToStore', sources, extract, done, notifier);
}

/**
 * Returns the target account. If no account has a stream yet, the data directory lists no accounts, so the user must
 * type one.
 */
async function chooseAccount({ accounts }: ServerStore): Promise<string | undefined> {
  if (accounts.length === 1) return accounts[0];
  if (accounts.length > 1) {
    const choices = accounts.map((name) => ({ label: name, value: name }));
    return await pickOne(title, t('Into which account?'), choices);
  }
  let account: string | undefined;
  const prompt = t(
    'Enter the account name from the server configuration, its public key (A…) in operator mode, or $G if the server has no accounts',
  );
  const validate = (text: string) => (text === '' ? t('Enter an account.') : undefined);
  await askSteps(title, () => [
    { kind: 'text', prompt, value: '$G', validate, apply: (text: string) => (account = text) },
  ]);
  return account;
}

/**
 * Asks the user to confirm that the server is stopped, but only if the operating system cannot establish it. The
 * extraction itself reports a directory that is in use.
 */
async function confirmStopped({ path }: ServerStore): Promise<boolean> {
  const { openBy, uncertainty: doubt } = await findFolderUsers(path);
  if (doubt === undefined || openBy.length > 0) return true;
  const prompt = t('{0} Make sure that no server is using {1}, then type "{2}".', doubt, path, stoppedWord);
  return await askSteps(title, () => [typedNameStep(stoppedWord, prompt)]);
}
