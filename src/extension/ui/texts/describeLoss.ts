import type { MessagesAtStake } from '../../../engine';
import { countOf } from '../format';
import { t } from '../l10n';

type Loss = Pick<MessagesAtStake, 'messages' | 'exact'>;

/** Formats a count of deleted messages that may be an upper bound. */
export function describeLoss({ messages, exact }: Loss): string {
  const count = countOf(messages, 'message');
  return exact ? count : t('up to {0}', count);
}

export function sumLosses(losses: readonly Loss[]): Loss {
  const messages = losses.reduce((sum, loss) => sum + loss.messages, 0);
  return { messages, exact: losses.every(({ exact }) => exact) };
}
