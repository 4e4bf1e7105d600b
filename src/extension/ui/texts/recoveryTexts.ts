import {
  describeReset,
  latestBackupOf,
  type RecoveryCondition,
  type RecoveryConditions,
  type RecoveryPeer,
  type RecoveryReport,
  type SafetyReason,
  type SavedStream,
  type VerifiedBackup,
} from '../../../engine';
import { countOf, describeAge, withLocalTimes } from '../format';
import { t } from '../l10n';

/** The conditions for automatic recovery with their titles, in display order. */
export const conditionTitles: readonly [keyof RecoveryConditions, string][] = [
  ['replicas', t('Three replicas')],
  ['quorum', t('Quorum')],
  ['freeServer', t('Spare server')],
  ['peersRemoved', t('Lost peers removed')],
];

export const conditionStateLabels: Readonly<Record<RecoveryCondition['state'], string>> = {
  met: t('met'),
  notMet: t('not met'),
  notKnown: t('unknown'),
};

/** Returns the state of the meta group, with a sentence about it. Returns undefined for a standalone server. */
export function describeMetaGroup(
  { quorumOfMeta: meta }: RecoveryReport,
  isSimulated: boolean,
): RecoveryCondition | undefined {
  if (meta === undefined) return undefined;
  if (isSimulated && meta.held && meta.peers === undefined) {
    return { state: 'notKnown', seen: t('Only a system context shows whether the meta group would keep its quorum.') };
  }
  const group =
    meta.size === undefined
      ? t('The meta group')
      : t('The meta group ({0} servers, {1} required)', meta.size, meta.needed ?? '?');
  return meta.held
    ? { state: 'met', seen: t('{0} has quorum.', group) }
    : { state: 'notMet', seen: t('{0} has no quorum: streams cannot be created, moved or restored.', group) };
}

export function describeOffline(since: string | undefined): string {
  return since === undefined ? t('offline') : t('offline since {0}', withLocalTimes(since));
}

export function describePeerState({ state, lag, offlineSince }: RecoveryPeer): string {
  if (state === 'offline') return describeOffline(offlineSince);
  if (state === 'current') return t('current');
  return lag === undefined ? t('lagging') : t('lagging by {0}', countOf(lag, 'entry'));
}

/** Returns the newest good backup that a stream has, even if it is a safety backup or was taken after a reset. */
export function newestBackupOf(backup: VerifiedBackup | undefined): VerifiedBackup | undefined {
  return backup?.safety === undefined ? latestBackupOf(backup) : backup;
}

/** Formats the age of a backup, such as `2 h ago`. Without a backup, returns whether there is none or it is unknown. */
export function describeBackupAge(backup: VerifiedBackup | undefined, { unreadLocations }: RecoveryReport): string {
  if (backup !== undefined) return describeAge(Date.parse(backup.takenAt), Date.now());
  return unreadLocations === undefined ? t('none') : t('unknown');
}

/** Explains what to do about a stream that exists only in backups. */
export function describeBackupOnlyStream({ lastVerifiedBackup: backup, repair }: SavedStream, context: string): string {
  return backup.reset === undefined
    ? t(
        'This stream does not exist in {0}. If it was deleted on purpose, no action is needed. Otherwise, run Restore Streams.',
        context,
      )
    : withLocalTimes(describeReset(backup, repair));
}

const labelsByReason: Readonly<Record<SafetyReason, string>> = {
  replace: t('safety backup before a replacement or merge'),
  delete: t('safety backup before a deletion'),
  purge: t('safety backup before a purge'),
  deleteMessage: t('safety backup before deleting a message'),
  deleteConsumer: t('safety backup before deleting a consumer'),
  update: t('safety backup before a configuration change'),
  copy: t('safety backup for a copy'),
  salvage: t('salvaged from a store directory'),
};

/** Returns the label of a safety backup, or an empty string for an ordinary one. */
export function safetyLabel(reason: SafetyReason | undefined): string {
  if (reason === undefined) return '';
  return Object.hasOwn(labelsByReason, reason) ? labelsByReason[reason] : t('safety backup');
}
