import { CodeLens, EventEmitter, languages, Range, type Disposable, type TextDocument } from 'vscode';
import { detectConfigurationKind } from '../../../engine';
import { commandId } from '../../ids';
import { parseFolderTimestamp } from '../../services/configuration/comparisons';
import type { FileContexts, ContextOfFile } from '../../services/configuration/fileContexts';
import type { ConfigurationFolders } from '../../services/configuration/configurationFolders';
import { isConfigurationDocument } from '../../services/configuration/isConfigurationDocument';
import { Disposables } from '../../services/disposables';
import { createCommandTarget } from '../../ui/commandTarget';
import { t } from '../../ui/l10n';
import { sanitizeLine, escapeIcons } from '../../ui/sanitize';

const firstLine = new Range(0, 0, 0, 0);

/** Registers CodeLenses that compare a configuration file on disk with the server and apply it. */
export function registerConfigurationLenses(contexts: FileContexts, folders: ConfigurationFolders): Disposable {
  const owned = new Disposables();
  const changes = owned.add(new EventEmitter<void>());
  owned.add(contexts.onDidChange(() => changes.fire()));
  const files = ['json', 'jsonc'].map((language) => ({ language, scheme: 'file' }));
  owned.add(
    languages.registerCodeLensProvider(files, {
      onDidChangeCodeLenses: changes.event,
      provideCodeLenses: async (document) =>
        isConfigurationDocument(document, folders) && detectConfigurationKind(document.getText())
          ? await buildLenses(document, contexts)
          : [],
    }),
  );
  return owned;
}

async function buildLenses(document: TextDocument, contexts: FileContexts): Promise<CodeLens[]> {
  const found = await contexts.of(document.fileName);
  const target = [createCommandTarget({ source: document.fileName, context: found.context })];
  // A file in a backup can be compared and restored, but must not be presented as a working file to edit and apply.
  const isBackup = found.isBackup ?? parseFolderTimestamp(document.fileName) !== undefined;
  const canPromote = !isBackup && found.context !== undefined && (await contexts.listContextNames()).length > 1;
  const promote = {
    title: t('Apply to Another Context…'),
    command: commandId('applyToOtherContext'),
    arguments: target,
  };
  return [
    new CodeLens(firstLine, {
      title: formatCompareTitle(found),
      command: commandId('compareWithLive'),
      arguments: target,
    }),
    new CodeLens(firstLine, {
      title: isBackup ? t('Apply Configuration…') : escapeIcons(sanitizeLine(formatApplyTitle(found))),
      command: commandId('restoreConfiguration'),
      arguments: target,
    }),
    ...(canPromote ? [new CodeLens(firstLine, promote)] : []),
  ];
}

function formatCompareTitle({ context }: ContextOfFile): string {
  return context === undefined ? t('Diff with Server…') : t('Diff with Server');
}

function formatApplyTitle({ context, owners }: ContextOfFile): string {
  if (context !== undefined) return t('Apply to {0}', context);
  const missing = owners.length === 1 ? owners[0] : undefined;
  return missing === undefined ? t('Apply to…') : t('Apply to… (context {0} does not exist)', missing);
}
