import type { BackupHistory, HistoryEvent, StreamRepair, StreamTimeline } from '../../../engine';
import type { HistoryMessage, Point } from '../../../webview/protocol/backupHistory';
import { maxRecentSafetyBackups } from '../../services/backups/listedBackup';
import { clampPage } from '../../ui/listView';

export const streamsPerPage = 12;
const minColumns = 4;
const maxColumns = 60;

/** An event, and optionally one stream at that event. */
export interface SelectedPoint {
  event: HistoryEvent;
  stream: StreamTimeline | undefined;
}

/**
 * The part of a history that the user has selected, filtered and paged to. The pages follow the selection. Filtering and
 * paging happen in the extension, so that the webview receives only the rows that it shows.
 */
export class HistoryState {
  history: BackupHistory | undefined;
  /** The streams with an open data loss, including those that only the live server shows. */
  lost: readonly StreamRepair[] = [];
  /** Number of safety backups that `history` omits. */
  omittedCount = 0;
  /** Number of events on a page. */
  columns = 30;
  query = '';
  hasOnlyProblems = false;
  /** The streams that match the filter, those with problems first. */
  streams: readonly StreamTimeline[] = [];
  /** The user's selection. Until there is one, the last run or the last backup before a loss is selected. */
  private chosen: Point | undefined;
  private chosenPage = 0;

  setHistory(history: BackupHistory): void {
    const omitted = new Set(listOlderSafetyBackups(history));
    this.omittedCount = omitted.size;
    this.history = { ...history, events: history.events.filter((event) => !omitted.has(event)) };
    this.filterStreams();
  }

  /** The selected point. Undefined if there are no events. */
  get selected(): SelectedPoint | undefined {
    const { events = [], lastRun, lastBackupBeforeLoss } = this.history ?? {};
    const event =
      events.find(({ id }) => id === this.chosen?.event) ?? lastBackupBeforeLoss ?? lastRun ?? events.at(-1);
    return event && { event, stream: this.streams.find(({ name }) => name === this.chosen?.stream) };
  }

  /** The indexes of the displayed events; `end` is exclusive. Pages are counted from the newest event. */
  get eventRange(): { start: number; end: number } {
    const events = this.history?.events ?? [];
    const selected = this.selected?.event;
    const newerCount = events.length - 1 - events.findIndex((event) => event === selected);
    const end = events.length - (newerCount - (newerCount % this.columns));
    return { start: Math.max(0, end - this.columns), end };
  }

  get page(): number {
    const stream = this.selected?.stream;
    if (stream !== undefined) return Math.floor(this.streams.indexOf(stream) / streamsPerPage);
    return clampPage(this.chosenPage, this.streams.length, streamsPerPage).page;
  }

  /** Returns the event and stream that a message names, or undefined if either no longer exists. */
  find(point: Point): SelectedPoint | undefined {
    const event = this.history?.events.find(({ id }) => id === point.event);
    const stream = this.history?.streams.find(({ name }) => name === point.stream);
    return event && stream?.name === point.stream ? { event, stream } : undefined;
  }

  apply(message: Exclude<HistoryMessage, { kind: 'action' | 'refresh' | 'restoreLost' }>): void {
    this.chosenPage = this.page;
    if (message.kind === 'resize') this.columns = clamp(message.columns, minColumns, maxColumns);
    else if (message.kind === 'move') this.move(message.columns, message.rows);
    else if (message.kind === 'select') this.chosen = { event: message.event, stream: message.stream };
    else {
      [this.query, this.hasOnlyProblems, this.chosenPage] = [message.query, message.hasOnlyWarnings, message.page];
      this.chosen &&= { event: this.chosen.event };
      this.filterStreams();
    }
  }

  private move(columns: number, rows: number): void {
    const { selected, streams, history } = this;
    if (selected === undefined || history === undefined) return;
    const { events } = history;
    const event = events[clamp(events.indexOf(selected.event) + columns, 0, events.length - 1)] ?? selected.event;
    // The row of all streams is above the first stream of every page.
    const row = selected.stream === undefined ? undefined : streams.indexOf(selected.stream);
    const nextRow = row !== undefined ? row + rows : rows > 0 ? this.page * streamsPerPage + rows - 1 : -1;
    this.chosen = { event: event.id, stream: streams[Math.min(nextRow, streams.length - 1)]?.name };
  }

  private filterStreams(): void {
    const query = this.query.trim().toLowerCase();
    const matching = (this.history?.streams ?? []).filter(({ name }) => name.toLowerCase().includes(query));
    const others = this.hasOnlyProblems ? [] : matching.filter(({ problems }) => problems.length === 0);
    this.streams = [...matching.filter(({ problems }) => problems.length > 0), ...others];
  }
}

/** Returns the safety backups before the latest few, except those with a problem and the last copy of each stream. */
function listOlderSafetyBackups({ events, streams }: BackupHistory): HistoryEvent[] {
  const safety = events.filter(
    (event) =>
      event.kind === 'set' && event.safety !== undefined && event.safety !== 'salvage' && event.condition === 'good',
  );
  const lastCopies = new Set(
    streams
      .filter(({ messages }) => messages === undefined)
      .map(({ points }) => safety.findLast(({ id }) => points.some(({ event }) => event === id))),
  );
  return safety.slice(0, -maxRecentSafetyBackups).filter((event) => !lastCopies.has(event));
}

function clamp(value: number, min: number, max: number): number {
  return Math.max(min, Math.min(value, max));
}
