import { t } from './l10n';

const maxSentences = 2;
const maxSentenceLength = 400;
/** Maximum length of the text in a dialog, which does not scroll on every platform. */
const maxDetailsLength = 1500;

/**
 * Shortens a message to its first two sentences, and each absolute path in them to its last two parts. The most
 * important information must therefore come first.
 */
export function shortenNotification(message: string): string {
  return splitSentences(shortenPaths(message))
    .slice(0, maxSentences)
    .map((sentence) => truncate(sentence, maxSentenceLength))
    .join(' ');
}

/**
 * Fits an error into two sentences: what failed, with the cause in parentheses, and what to do.
 *
 * @param hint The sentence that says what to do. Default: the last one.
 */
export function condenseError(message: string, hint?: string): string {
  const [failure = '', cause = '', ...rest] = splitSentences(message);
  if (rest.length === 0) return message;
  const advice = hint ?? rest.at(-1);
  if (cause === advice) return `${failure} ${advice}`;
  // Any other first word can be a name, which must keep its case.
  const aside = withoutFinalPeriod(cause).replace(/^(?:The|It|Its|This|They) /, (word) => word.toLowerCase());
  return `${withoutFinalPeriod(failure)} (${aside}). ${advice}`;
}

export function withoutFinalPeriod(sentence: string): string {
  return sentence.replace(/\.$/, '');
}

/** Arranges a message for a dialog: the first sentence as its title, and each further sentence as a paragraph. */
export function arrangeDetails(message: string): { title: string; detail: string } {
  const shown = truncate(message, maxDetailsLength);
  const [title = '', ...others] = splitSentences(shown);
  const logNote = shown === message ? [] : [t('See the log for the full message.')];
  return { title, detail: [...others, ...logNote].join('\n\n') };
}

/** Splits a text into sentences. Punctuation inside a quoted name or value does not end a sentence. */
export function splitSentences(text: string): string[] {
  const ends = [...text.matchAll(/"[^"]*"|([.!?](?= )|[\u3002\uff01\uff1f])/g)].flatMap(({ index, 1: end }) =>
    end === undefined ? [] : index + 1,
  );
  return [0, ...ends].map((start, index) => text.slice(start, ends[index]).trim()).filter(Boolean);
}

/** Quoted values are unchanged, because the name of a key or an object can look like a path. */
function shortenPaths(text: string): string {
  return text.replaceAll(
    /"[^"]*"|(?<![^\s('])(s3:\/\/[^\s/]+\/|\/|[a-z]:[\\/]|\\\\)((?:[^\s\\/]+[\\/]){2,}[^\s\\/]+)/gi,
    (match, root?: string, path?: string) => {
      if (root === undefined || path === undefined) return match;
      return `${root.startsWith('s3:') ? root : ''}…${path.replace(/^.*(?=(?:[\\/][^\\/]+){2}$)/, '')}`;
    },
  );
}

function truncate(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${text.slice(0, maxLength)}…`;
}
