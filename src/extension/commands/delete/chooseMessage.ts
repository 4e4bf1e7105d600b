import { window } from 'vscode';
import { BackupError, type StoredMessage } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { ShownMessages } from '../../services/documents/messagePages';
import { pickOne } from '../../ui/questions/ask';
import { describeTime, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Prompts for one of the messages in a document, preselecting the message at the cursor. */
export async function chooseMessage(
  shownMessages: ShownMessages,
  title: string,
  prompt: string,
): Promise<StoredMessage | undefined> {
  const messages = shownMessages.page.messages.toReversed();
  if (messages.length === 0) throw new BackupError('invalidOption', t('There are no messages on this page.'));
  const choices = messages.map(({ seq, subject, time }) => ({
    label: String(seq),
    description: joinWithDots(escapeInvisible(subject), describeTime(Date.parse(time))),
    value: String(seq),
  }));
  const chosen = await pickOne(title, prompt, choices, sequenceAtCursor(shownMessages));
  return messages.find(({ seq }) => String(seq) === chosen);
}

/**
 * Returns the sequence of the message at the cursor. Searches all visible editors, because the active editor may not be
 * the one whose menu was clicked.
 */
function sequenceAtCursor({ uri }: ShownMessages): string | undefined {
  const editors = [window.activeTextEditor, ...window.visibleTextEditors];
  const editor = editors.find((each) => each?.document.uri.toString() === uri.toString());
  if (editor === undefined) return undefined;
  for (let { line } = editor.selection.active; line > 0; line--) {
    const [seq] = /^\d+(?= {2})/.exec(editor.document.lineAt(line).text) ?? [];
    if (seq !== undefined) return seq;
  }
  return undefined;
}
