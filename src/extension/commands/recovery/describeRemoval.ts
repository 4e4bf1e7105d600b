import { visible, type ReplicaOutcome, type ServerRemovalPlan, type StreamAtStake } from '../../../engine';
import { andMore, countOf, describeAge } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';

/** Of streams that a dialog lists; the rest is counted. */
const mostListed = 12;

const losses: Readonly<Record<StreamAtStake['loses'], (stream: string) => string>> = {
  everything: (stream) => t('{0} is on it alone', stream),
  newest: (stream) => t('{0} may lose its newest messages', stream),
  notKnown: (stream) => t('{0} may be on it alone, as no server that answers has it', stream),
};

/** `n3 holds what no other server has: 2 streams may lose messages, ONE and TWO.` */
export function describeAtStake({ peer, atStake }: ServerRemovalPlan): string {
  if (atStake.length === 0) return t('No stream that can be seen loses messages when {0} is removed.', peer);
  const names = atStake.slice(0, mostListed).map(({ name }) => name);
  const which = andMore(names.join(', '), atStake.length - names.length);
  return t('When {0} is removed, {1} may lose messages: {2}.', peer, countOf(atStake.length, 'stream'), which);
}

/** What a person reads before a server is removed: each stream that loses something with its backup, the quorum, the unseen. */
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

/** What became of streams whose replicas changed; those that are through are counted, the others named with the reason. */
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

/** Tells a person what became of them; what is not through comes with the way to the log. */
export function tellReplicas(notifier: Notifier, outcomes: readonly ReplicaOutcome[], before = ''): void {
  const summary = `${before} ${summarizeReplicas(outcomes)}`.trim();
  if (outcomes.every(({ outcome }) => outcome === 'current')) notifier.info(summary);
  else notifier.warn(summary, notifier.showLog());
}

function listed(names: readonly string[]): string {
  return names.length > 3 ? t('Each of {0}', countOf(names.length, 'stream')) : names.join(', ');
}
