import { basename } from 'node:path';
import { commands, Uri } from 'vscode';
import { configurationFileName } from '../../../engine';
import type { DriftTracker } from '../../services/configuration/drift';
import { liveUri } from '../../services/documents/uris';
import { t } from '../../ui/l10n';
import type { RowTree } from '../rowTree';
import { StreamRow } from './streamRow';

/**
 * Handles a click on a stream by previewing its file, or else its live configuration. The stream comes from the selection,
 * because VS Code discards a command with arguments when it renders the row again. A click at that time would fail with
 * "Actual command not found".
 */
export async function previewSelectedStream(tree: RowTree, drift: DriftTracker): Promise<void> {
  const [row, ...others] = await tree.waitForSelection();
  if (!(row instanceof StreamRow) || others.length > 0) return;
  // VS Code does not expand a row that has a command.
  tree.expand(row);
  const file = drift.findStreamFile(row.context, row.stream);
  const uri = file === undefined ? createPreviewUri(row) : Uri.file(file);
  await commands.executeCommand('vscode.open', uri, { preview: true, preserveFocus: true });
}

function createPreviewUri({ context, stream }: StreamRow): Uri {
  const side = t('live in {0}', context);
  // Not translated: a file name. The usual one would look like that of a file that the user can edit.
  const name = `${basename(configurationFileName(stream), '.json')} (${side.replaceAll('/', '∕')}).json`;
  return liveUri({ context, stream }, side, name);
}
