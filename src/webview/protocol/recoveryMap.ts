/**
 * The messages between the extension and the Recovery map page. All text is already translated and sanitized. An `id`
 * is the exact name of a stream or server, and is never displayed.
 */
import type { ListMessage, ListView } from './list';
import type { Note } from './note';

export type MapMessage =
  | ListMessage
  /** Adds a server to the simulation, or removes it. */
  | { kind: 'server'; id: string; isLost: boolean }
  /** Shows the details of a stream, or hides them if they are shown. */
  | { kind: 'stream'; id: string }
  /** Runs an action of the stream `id` or, without it, of the context. */
  | { kind: 'action'; action: string; id?: string };

/** The shape next to a text. Each has its own outline, so that color is never the only difference. */
export type Shape =
  | 'leader'
  | 'current'
  | 'lagging'
  | 'offline'
  | 'simulated'
  | 'ok'
  | 'warning'
  | 'error'
  | 'notMet'
  | 'unknown';

export interface Mark {
  shape: Shape;
  text: string;
}

export interface Action {
  name: string;
  label: string;
  isPrimary?: boolean;
}

export interface MapView {
  title: string;
  subtitle: string;
  isBusy: boolean;
  /** The actions for the context. A primary one is shown next to the headline. */
  actions: Action[];
  /** The banner of a simulation. Absent if the page shows the actual state. */
  simulation?: { title: string; text: string; actions: Action[] };
  headline: Mark;
  /** Number of streams in each status. */
  counts: Mark[];
  notes: Note[];
  /** Absent until the first successful assessment. */
  grid?: GridView;
}

export interface GridView {
  /** Whether the latest assessment failed, so that the grid shows an earlier one. */
  isOutdated: boolean;
  /** Whether the table has the columns of the conditions and the servers. */
  isClustered: boolean;
  labels: Record<'servers' | 'serverHint' | 'streams' | 'stream' | 'backup' | 'conditions' | 'replicas', string>;
  /** Headings of the entries of `StreamView.conditions`. */
  conditions: string[];
  servers: ServerView[];
  /** Search and paging controls. Absent if the list is short. */
  list?: ListView;
  /** The streams of the current page. */
  streams: StreamView[];
  legend: Mark[];
  /** A number that changes whenever the page must focus the selected stream. */
  revealCount: number;
}

export interface ServerView {
  id: string;
  name: string;
  state: Mark;
  /** Version, cluster and role. */
  detail: string;
  /** Accessible name of the checkbox. */
  label: string;
  isSelected: boolean;
  canSelect: boolean;
}

export interface StreamView {
  id: string;
  name: string;
  status: Mark;
  backup: { text: string; isMissing: boolean };
  conditions: Mark[];
  /** The replicas, each with the index of its server in `GridView.servers`. */
  replicas: (Mark & { column: number })[];
  /** Text that replaces the replicas if there are none to show. */
  placeholder?: string;
  /** Present if the stream is selected. */
  details?: DetailsView;
}

export interface DetailsView {
  /** Explanation of the status. */
  text: string;
  sections: { title: string; lines: DetailLine[] }[];
  actions: Action[];
}

export interface DetailLine {
  mark?: Mark;
  term: string;
  text: string;
}
