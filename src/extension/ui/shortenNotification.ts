import { t } from './l10n';

/**
 * Maximum length of a notification. VS Code truncates longer text at an arbitrary point, without saying where to find
 * the rest.
 */
const maxNotificationLength = 1000;
/** Target length of a shortened message, about twelve lines of a notification. */
const shortenedLength = 600;

/**
 * Shortens a message to fit a notification. A message that is too long keeps only its first sentences, so the most
 * important information must come first.
 */
export function shortenNotification(message: string): string {
  if (message.length <= maxNotificationLength) return message;
  const sentenceEnds = [...message.slice(0, maxNotificationLength - 100).matchAll(/[.!?](?= )/g)].map(
    ({ index }) => index + 1,
  );
  const end = sentenceEnds.findLast((each) => each <= shortenedLength) ?? sentenceEnds[0];
  const shortenedText = end === undefined ? `${message.slice(0, shortenedLength)}…` : message.slice(0, end);
  return t('{0} See the log for the full message.', shortenedText);
}
