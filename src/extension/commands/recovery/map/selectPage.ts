import type { RecoveryReport } from '../../../../engine';
import type { ListView } from '../../../../webview/protocol/list';
import type { Mark } from '../../../../webview/protocol/recoveryMap';
import { t } from '../../../ui/l10n';
import { paginate, unfilteredList, type ListState } from '../../../ui/listView';
import { groupEntries, isLive, type MapEntry } from './mapEntries';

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
