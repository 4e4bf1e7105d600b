import { listBackupsBeforeResets, type VerifiedBackup } from '../../../engine';
import { groupBy } from '../../../engine/helpers';
import { countOf, describeTime, formatStreamNameOrCount, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';

interface ProposedRestore {
  stream: string;
  /** Path of the proposed backup. */
  source: string;
  /** The stream's recovery backup in the catalog. */
  backup: VerifiedBackup | undefined;
}

export interface ResetChoice {
  label: string;
  description: string;
  /** The backups by stream name. Any other stream is restored from its proposed backup. */
  value: ReadonlyMap<string, VerifiedBackup>;
}

/**
 * Lists the good backups from after and before each open reset, newest first. Returns none if every stream has only its
 * proposed backup.
 */
export function listResetChoices(proposed: readonly ProposedRestore[]): ResetChoice[] {
  const candidates = proposed.flatMap(({ stream, source, backup }) => {
    const latest = backup?.reset?.latest;
    const all = [...(latest ? [latest] : []), ...listBackupsBeforeResets(backup)];
    // The latest backup is proposed if the live state shows a reset after it, which the catalog does not know yet.
    const hasLiveReset = latest?.directory === source;
    if (all.length < 2 || all.every(({ directory }) => directory !== source)) return [];
    return all.map((each, index) => ({ stream, backup: each, depth: hasLiveReset || !latest ? index + 1 : index }));
  });
  const streamCount = new Set(candidates.map(({ stream }) => stream)).size;
  const hasSeveralResets = candidates.some(({ depth }) => depth > 1);
  const formatLabel = (depth: number) => {
    if (depth > 1) return t('Before an earlier loss');
    if (depth === 1) return hasSeveralResets ? t('Before the latest loss') : t('Before the loss');
    return hasSeveralResets ? t('After the latest loss') : t('After the loss');
  };
  return [...groupBy(candidates, ({ depth }) => depth)]
    .sort(([a], [b]) => a - b)
    .map(([depth, group]) => {
      const newest = group.reduce((time, { backup }) => Math.max(time, Date.parse(backup.takenAt)), 0);
      const messageCount = group.reduce((sum, { backup }) => sum + backup.messages, 0);
      const names = formatStreamNameOrCount(group.map(({ stream }) => stream));
      return {
        label: formatLabel(depth),
        description: joinWithDots(
          describeTime(newest),
          countOf(messageCount, 'message'),
          group.length < streamCount ? t('applies to {0}', names) : '',
        ),
        value: new Map(group.map(({ stream, backup }) => [stream, backup])),
      };
    });
}
