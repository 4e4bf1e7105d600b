import { BackupError, inspectSource } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import type { MessageOrigin } from '../../services/documents/messagePages';
import { pickOne } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import { chooseBackup } from '../backup/chooseBackup';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { Selection } from '../options/selection';

/**
 * Returns the stream whose tree item was clicked, or prompts the user for one. Returns undefined if the user cancels.
 */
export async function chooseMessageOrigin(
  { sources: [backup], contexts: [selectedLiveContext] }: Selection,
  prompts: ContextPrompts,
  sets: BackupSets,
): Promise<MessageOrigin | undefined> {
  if (backup !== undefined) return await chooseBackupStream(backup.source, backup.streams?.[0]?.name);
  if (selectedLiveContext !== undefined)
    return await chooseLiveStream(prompts, selectedLiveContext.context, selectedLiveContext.streams?.[0]);
  const isLive = await pickOne(t('Show Messages'), t('Where is the stream?'), [
    { label: t('On a server'), value: true },
    { label: t('In a backup'), value: false },
  ]);
  if (isLive === undefined) return undefined;
  if (isLive) return await chooseLiveStream(prompts);
  const source = await chooseBackup(sets, t('Show messages from which backup?'), 'data');
  return source === undefined ? undefined : await chooseBackupStream(source);
}

async function chooseLiveStream(
  prompts: ContextPrompts,
  selectedContext?: string,
  stream?: string,
): Promise<MessageOrigin | undefined> {
  const context = await prompts.chooseContextToConnect(selectedContext, t('Show Messages'));
  if (context === undefined) return undefined;
  stream ??= await pickStream(
    (await prompts.listStreams(context)).map(({ config }) => config.name),
    t('Context {0} has no streams.', context),
  );
  return stream === undefined ? undefined : { context, stream };
}

async function chooseBackupStream(source: string, stream?: string): Promise<MessageOrigin | undefined> {
  stream ??= await pickStream(
    (await inspectSource(source)).streams.map(({ name }) => name),
    t('{0} contains no messages. Choose a backup that includes data.', source),
  );
  return stream === undefined ? undefined : { source, stream };
}

/**
 * Prompts for one of the given streams, or returns the only one without prompting.
 *
 * @param emptyMessage Error message to use if there are no streams to pick from.
 */
async function pickStream(names: readonly string[], emptyMessage: string): Promise<string | undefined> {
  if (names.length === 0) throw new BackupError('streamNotFound', emptyMessage);
  const choices = names.map((name) => ({ label: escapeInvisible(name), value: name }));
  return names.length === 1 ? names[0] : await pickOne(t('Show Messages'), t('Which stream?'), choices);
}
