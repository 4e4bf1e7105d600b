import { t } from './l10n';

/** VS Code cuts a longer notification wherever that falls, and says nothing of the rest. */
const longest = 1000;
/** About twelve lines of one. */
const keptOfLonger = 600;

/** A message as a notification can show it: of one that is too long the first sentences, so the gravest belongs in front. */
export function shortened(message: string): string {
  if (message.length <= longest) return message;
  const ends = [...message.slice(0, longest - 100).matchAll(/[.!?](?= )/g)].map(({ index }) => index + 1);
  const end = ends.findLast((each) => each <= keptOfLonger) ?? ends[0];
  const kept = end === undefined ? `${message.slice(0, keptOfLonger)}…` : message.slice(0, end);
  return t('{0} The rest is in the log.', kept);
}
