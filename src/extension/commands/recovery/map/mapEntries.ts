import { hasLostData, riskOf, type RecoveryReport, type SavedStream, type StreamRecovery } from '../../../../engine';
import type { Mark } from '../../../../webview/protocol/recoveryMap';
import { t } from '../../../ui/l10n';
import { groupByRecoveryStatus, statusShapeOf } from '../../../ui/texts/recoveryStatusLabels';

/** A row of the map: a stream of the account, or one that exists only in backups. */
export type MapEntry = StreamRecovery | SavedStream;

/** The streams that have the same status. */
interface StatusGroup {
  status: Mark;
  isAtRisk: boolean;
  entries: readonly MapEntry[];
}

const groupsByReport = new WeakMap<RecoveryReport, StatusGroup[]>();

export function isLive(entry: MapEntry): entry is StreamRecovery {
  return 'verdict' in entry;
}

/** Groups the streams of a report by status, most severe first. The result is cached for each report. */
export function groupEntries(report: RecoveryReport): StatusGroup[] {
  const groups = groupsByReport.get(report) ?? buildGroups(report);
  groupsByReport.set(report, groups);
  return groups;
}

export function findEntry({ streams, onlyInBackups = [] }: RecoveryReport, name: string): MapEntry | undefined {
  return streams.find((each) => each.name === name) ?? onlyInBackups.find((each) => each.name === name);
}

function buildGroups({ streams, onlyInBackups = [] }: RecoveryReport): StatusGroup[] {
  const live = [...groupByRecoveryStatus(streams.filter((each) => !hasLostData(each)))].map(
    ([text, entries]): StatusGroup => {
      const shape = entries[0] === undefined ? 'ok' : statusShapeOf(entries[0]);
      return { status: { shape, text }, isAtRisk: shape !== 'ok', entries };
    },
  );
  const lost = [...onlyInBackups.filter(riskOf), ...streams.filter(hasLostData)];
  const deleted = onlyInBackups.filter((stream) => riskOf(stream) === undefined);
  const groups: StatusGroup[] = [
    { status: { shape: 'error', text: t('data loss') }, isAtRisk: true, entries: lost },
    ...live,
    // Most of these were deleted on purpose.
    { status: { shape: 'unknown', text: t('only in backups') }, isAtRisk: false, entries: deleted },
  ];
  return groups.filter(({ entries }) => entries.length > 0);
}
