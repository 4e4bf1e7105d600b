import { warnOfLostConsumers, type ServerRemovalPlan, type StreamAtStake } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { ServerRemovalReview } from '../../services/recovery/peers';
import { appendOmittedCount, countOf, describeAge, joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Maximum number of streams that a dialog lists. The rest are only counted. */
const maxListedStreams = 12;

const lossFormatters: Readonly<Record<StreamAtStake['loses'], (stream: string) => string>> = {
  everything: (stream) => t('{0} is stored only on this server', stream),
  newest: (stream) => t('{0} may lose its newest messages', stream),
  notKnown: (stream) => t('{0} may be stored only on this server, because no online server has it', stream),
};

/** Returns a sentence that names the streams that may lose messages if the server is removed. */
export function describeStreamsAtRisk({ peer, atStake }: ServerRemovalPlan): string {
  if (atStake.length === 0) return t('None of the checked streams will lose messages when {0} is removed.', peer);
  const names = atStake.slice(0, maxListedStreams).map(({ name }) => name);
  const streamList = appendOmittedCount(names.join(', '), atStake.length - names.length);
  return t('When {0} is removed, {1} may lose messages: {2}.', peer, countOf(atStake.length, 'stream'), streamList);
}

/**
 * Returns the dialog text for a server removal: each stream at risk with its last backup, the quorum, and the accounts
 * and backup locations that could not be checked.
 */
export function formatRemovalDetail(
  {
    peer,
    atStake,
    shrunk,
    before,
    after,
    notSeen,
    caveat,
    lostConsumers = [],
    unreadLocations = [],
  }: ServerRemovalReview,
  now: number,
): string {
  const hasSeveralContexts = new Set(atStake.map(({ context }) => context)).size > 1;
  const noBackupText = unreadLocations.length === 0 ? t('no verified backup') : t('backups unknown');
  const lines = atStake.slice(0, maxListedStreams).map(({ context, name, loses, lastVerifiedBackup: backup }) => {
    const backupStatus =
      backup === undefined ? noBackupText : t('backup {0}', describeAge(Date.parse(backup.takenAt), now));
    return `• ${lossFormatters[loses](hasSeveralContexts ? t('{0} in {1}', name, context) : name)}; ${backupStatus}`;
  });
  return [
    ...lines,
    ...(atStake.length > maxListedStreams ? [t('• and {0} more', atStake.length - maxListedStreams)] : []),
    ...(atStake.length > 0
      ? [
          t(
            'Streams stored only on this server are recreated empty on another server, even if this one comes back later.',
          ),
          ...unreadLocations,
        ]
      : []),
    ...warnOfLostConsumers(lostConsumers),
    ...(shrunk.length > 0
      ? [t('{0} will have one fewer replica, because no replacement server is available.', listStreamNames(shrunk))]
      : []),
    t(
      'Servers online: {1} of {0}. Without {2}, a quorum requires {3} of {4}.',
      before.size,
      before.online,
      peer,
      after.needed,
      after.size,
    ),
    ...notSeen,
    ...(caveat === undefined ? [] : [caveat]),
  ]
    .map(escapeInvisible)
    .join('\n');
}

function listStreamNames(names: readonly string[]): string {
  return names.length > 3 ? t('Each of {0}', countOf(names.length, 'stream')) : joinNames(names);
}
