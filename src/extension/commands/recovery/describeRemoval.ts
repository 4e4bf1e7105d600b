import { visible, type ReplicaOutcome, type ServerRemovalPlan, type StreamAtStake } from '../../../engine';
import { andMore, countOf, describeAge } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';

/** Maximum number of streams that a dialog lists. The rest are only counted. */
const mostListed = 12;

const losses: Readonly<Record<StreamAtStake['loses'], (stream: string) => string>> = {
  everything: (stream) => t('{0} is on it alone', stream),
  newest: (stream) => t('{0} may lose its newest messages', stream),
  notKnown: (stream) => t('{0} may be on it alone, as no server that answers has it', stream),
};

/** Returns a sentence that names the streams that may lose messages if the server is removed. */
export function describeAtStake({ peer, atStake }: ServerRemovalPlan): string {
  if (atStake.length === 0) return t('No stream that can be seen loses messages when {0} is removed.', peer);
  const names = atStake.slice(0, mostListed).map(({ name }) => name);
  const which = andMore(names.join(', '), atStake.length - names.length);
  return t('When {0} is removed, {1} may lose messages: {2}.', peer, countOf(atStake.length, 'stream'), which);
}

/**
 * Returns the dialog text for a server removal: each stream at risk with its last backup, the quorum, and the accounts
 * that could not be checked.
 */
export function removalDetail(
  { peer, atStake, shrunk, before, after, notSeen, caveat }: ServerRemovalPlan,
  now: number,
): string {
  const of = new Set(atStake.map(({ context }) => context)).size > 1;
  const lines = atStake.slice(0, mostListed).map(({ context, name, loses, lastVerifiedBackup: backup }) => {
    const saved =
      backup === undefined ? t('no verified backup') : t('backup {0}', describeAge(Date.parse(backup.takenAt), now));
    return `• ${losses[loses](of ? t('{0} of {1}', name, context) : name)}; ${saved}`;
  });
  return [
    ...lines,
    ...(atStake.length > mostListed ? [t('• and {0} more', atStake.length - mostListed)] : []),
    ...(atStake.length > 0
      ? [t('What is on it alone comes up empty on another server, also if it ever returns.')]
      : []),
    ...(shrunk.length > 0 ? [t('{0} keeps one replica less, as no other server can take it.', listed(shrunk))] : []),
    t(
      'The cluster counts on {0} servers, {1} of which answer; without {2} {3} of {4} are needed.',
      before.size,
      before.online,
      peer,
      after.needed,
      after.size,
    ),
    ...notSeen,
    ...(caveat === undefined ? [] : [caveat]),
  ]
    .map(visible)
    .join('\n');
}

/** Summarizes a replica change. Counts the streams whose replicas are current, and names the others with the reason. */
function summarizeReplicas(outcomes: readonly ReplicaOutcome[]): string {
  const current = outcomes.filter(({ outcome }) => outcome === 'current');
  const rest = outcomes.filter(({ outcome }) => outcome !== 'current');
  const told = rest.slice(0, 3).map(({ name, why, error }) => error?.message ?? `${name}: ${why}`);
  const [only] = current;
  const done =
    only === undefined
      ? ''
      : current.length === 1
        ? t('{0} has its {1}, all current.', only.name, countOf(only.replicas, 'replica'))
        : t('{0} have all of their replicas, current.', countOf(current.length, 'stream'));
  const more = rest.length > 3 ? t('And {0}.', countOf(rest.length - 3, 'more stream')) : '';
  return [done, ...told, more].filter((part) => part !== '').join(' ');
}

/**
 * Reports the outcome of a replica change. If any stream is not current, the notification is a warning with a link to
 * the log.
 */
export function tellReplicas(notifier: Notifier, outcomes: readonly ReplicaOutcome[], before = ''): void {
  const summary = `${before} ${summarizeReplicas(outcomes)}`.trim();
  if (outcomes.every(({ outcome }) => outcome === 'current')) notifier.info(summary);
  else notifier.warn(summary, notifier.showLog());
}

function listed(names: readonly string[]): string {
  return names.length > 3 ? t('Each of {0}', countOf(names.length, 'stream')) : names.join(', ');
}
