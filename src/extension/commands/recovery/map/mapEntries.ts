import { hasLostData, riskOf, type RecoveryReport, type SavedStream, type StreamRecovery } from '../../../../engine';
import type { ListView } from '../../../../webview/protocol/list';
import type { Mark } from '../../../../webview/protocol/recoveryMap';
import { t } from '../../../ui/l10n';
import { paginate, unfilteredList, type ListState } from '../../../ui/listView';
import { formatLossStatus, groupByRecoveryStatus, statusShapeOf } from '../../../ui/texts/recoveryStatusLabels';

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
    ...[...Map.groupBy(lost, ({ repair }) => formatLossStatus(repair))].map(([text, entries]): StatusGroup => ({
      status: { shape: 'error', text },
      isAtRisk: true,
      entries,
    })),
    ...live,
    // Most of these were deleted on purpose.
    { status: { shape: 'unknown', text: t('only in backups') }, isAtRisk: false, entries: deleted },
  ];
  return groups.filter(({ entries }) => entries.length > 0);
}

/** Number of streams on one page. */
const pageSize = 50;

/** Maximum number of streams that are listed without a search field. */
const maxUnsearchedRows = 10;

/**
 * Returns the streams of the current page, and the list controls if they are needed. The query matches part of a
 * stream's name, or the whole name of a server that has a replica.
 */
export function selectPage(
  report: RecoveryReport,
  list: ListState,
): { rows: { entry: MapEntry; status: Mark }[]; list?: ListView } {
  const query = list.query.trim().toLowerCase();
  const server = report.servers.find(({ name }) => name.toLowerCase() === query)?.name;
  const isMatch = (entry: MapEntry) =>
    entry.name.toLowerCase().includes(query) || (isLive(entry) && entry.peers.some((peer) => peer.server === server));
  const matching = groupEntries(report)
    .filter(({ isAtRisk }) => isAtRisk || !list.hasOnlyWarnings)
    .flatMap(({ status, entries }) => entries.filter(isMatch).map((entry) => ({ entry, status })));
  const labels = { query: t('Find a stream or server'), onlyWarnings: t('Only at risk') };
  const { items: rows, view } = paginate(matching, list, pageSize, labels);
  const total = report.streams.length + (report.onlyInBackups?.length ?? 0);
  const hasControls = total > maxUnsearchedRows || list.query !== '' || list.hasOnlyWarnings;
  return { rows, ...(hasControls && { list: view }) };
}

/** Returns the unfiltered page that contains a stream. */
export function findPageOf(report: RecoveryReport, stream: string): ListState {
  const index = groupEntries(report)
    .flatMap(({ entries }) => entries)
    .findIndex(({ name }) => name === stream);
  return { ...unfilteredList, page: Math.floor(Math.max(0, index) / pageSize) };
}
