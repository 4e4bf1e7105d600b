import type { CancellationToken } from 'vscode';
import { identifySource, isBackupError, type VerifyResult } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { runSequentially } from '../../services/runs/cancellation';
import { t } from '../../ui/l10n';
import { createCommandAction } from '../../ui/notify';
import { chooseBackup } from '../backup/chooseBackup';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveAbsolutePath } from '../options/pathOptions';
import { asRawOptions, checkOptionNames, readRequiredString } from '../options/readOptions';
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
