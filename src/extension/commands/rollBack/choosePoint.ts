import { escapeInvisible, parseMessagePosition } from '../../../engine/helpers';
import type { ShownMessages } from '../../services/documents/messagePages';
import { t } from '../../ui/l10n';
import { promptForText } from '../../ui/questions/ask';
import { chooseMessage } from '../delete/chooseMessage';
import type { RollbackPoint } from './runRollback';

type Until = RollbackPoint['until'];

/** Prompts for a sequence or time. */
export async function promptForPoint(title: string, prompt: string): Promise<Until | undefined> {
  const entered = await promptForText(title, {
    prompt,
    placeholder: t('A local time such as 10:00 or 2026-12-23 10:00:30, or a sequence such as 1200'),
    validate: (text) =>
      parseMessagePosition(text.trim()) === undefined
        ? t('Enter a time such as 10:00 or 2026-12-23 10:00:30, or a sequence such as 1200.')
        : undefined,
  });
  return entered === undefined ? undefined : parseMessagePosition(entered.trim());
}

/** Prompts for the first message to drop, from the messages in a document. */
export async function choosePointFromMessages(shown: ShownMessages): Promise<Until | undefined> {
  const prompt = t('Which is the first message to drop? All later messages are dropped too, on every subject.');
  const message = await chooseMessage(shown, titleOf(shown.of.stream), prompt);
  return message && { seq: message.seq - 1n };
}

export function titleOf(stream: string): string {
  return t('Roll Back {0}', escapeInvisible(stream));
}
