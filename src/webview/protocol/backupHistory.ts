/** The messages between the extension and the backup history page. All text is already translated and sanitized. */
import type { ListMessage, ListView } from './list';
import type { Note } from './note';

/** The symbol of a state. Each has its own shape. */
export type Mark =
  | 'good'
  | 'afterLoss'
  | 'incomplete'
  | 'unverified'
  | 'failed'
  | 'damaged'
  | 'safety'
  | 'reset'
  | 'acceptedReset'
  | 'repairedReset'
  | 'mismatch'
  | 'restore'
  | 'restoreElsewhere'
  | 'restoreFailed'
  | 'drillPassed'
  | 'drillFailed'
  | 'drillInconclusive';

export type ActionName =
  | 'restore'
  | 'restoreConfiguration'
  | 'browse'
  | 'compareWithLive'
  | 'compareBackups'
  | 'verify';

/** An event, or one stream at an event. The values are identifiers, and are never displayed. */
export interface Point {
  event: string;
  stream?: string | undefined;
}

export type HistoryMessage =
  | ({ kind: 'select' } & Point)
  /** Moves the selection by a number of columns (newer if positive) and rows (down if positive). */
  | { kind: 'move'; columns: number; rows: number }
  /** Reports how many events fit next to each other. */
  | { kind: 'resize'; columns: number }
  | ({ kind: 'action'; action: ActionName } & Point)
  | { kind: 'refresh' }
  | { kind: 'restoreLost' }
  | ListMessage;

export interface HistoryView {
  title: string;
  status: { text: string; isBusy: boolean };
  refreshLabel: string;
  /** The banner of an open data loss, with the label of the button that repairs it. */
  loss?: { title: string; streams: string; button: string };
  /** The sentence that states whether the last backup worked. Absent until the backups have been read. */
  headline?: { mark: Mark; text: string };
  facts: FactView[];
  notes: Note[];
  /** Absent if there are no events. */
  timeline?: TimelineView;
  details?: DetailsView;
}

/** The last event of some kind. */
export interface FactView {
  label: string;
  text: string;
  detail: string;
  /** Absent if there is no such event. */
  event?: { id: string; mark: Mark };
}

export interface TimelineView {
  labels: Record<'timeline' | 'events' | 'allStreams' | 'messages' | 'range' | 'older' | 'newer', string>;
  /** Number of events on a full page. */
  pageSize: number;
  hasOlder: boolean;
  hasNewer: boolean;
  legend: { mark: Mark | 'absent' | 'pause'; text: string }[];
  /** The events of the current page, oldest first. */
  events: EventView[];
  /** The streams of the current page. */
  streams: StreamView[];
  /** Search and paging controls for the streams. Absent if there are few. */
  list?: ListView;
}

export interface EventView {
  id: string;
  mark: Mark;
  time: string;
  state: string;
  summary: string;
  /** Label on the time axis. Absent for most events. */
  tick?: string;
  /** Whether an unusually long time without a backup precedes the event. */
  isAfterPause?: true;
}

export interface StreamView {
  id: string;
  name: string;
  /** The stream's current problem. Absent if it has none. */
  problem?: { mark: Mark; text: string };
  messages: string;
  /** One cell for each entry of `TimelineView.events`. */
  cells: CellView[];
}

export interface CellView {
  text: string;
  /** Absent if the event does not concern the stream. */
  mark?: Mark | 'absent';
  /** Message count as a percentage of the row's largest. Absent if the event saved no messages of the stream. */
  height?: number;
}

export interface DetailsView {
  point: Point;
  /** Name of the region, for screen readers. */
  label: string;
  mark?: Mark;
  title: string;
  lines: string[];
  notes: Note[];
  actions: { name: ActionName; label: string; isPrimary: boolean }[];
}
