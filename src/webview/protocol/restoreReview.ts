/** The messages between the extension and the restore review page. All text is already translated and sanitized. */
import type { ListMessage, ListView } from './list';
import type { Note } from './note';

/** The action for one stream. `rename` restores it next to the existing stream, under a new name. */
export type RowAction = 'restore' | 'rename' | 'merge' | 'replace' | 'replaceEmpty' | 'update' | 'skip';

export type FieldName =
  | 'name'
  | 'subjects'
  | 'replicas'
  | 'cluster'
  | 'tags'
  | 'until'
  | 'filter'
  | 'nextSequence'
  | 'outputs'
  | 'config';

/** The position of a stream in the review, or `all` for the row that changes every stream. */
export type RowId = number | 'all';

/** A number is the position of the backup to switch to, among those that the row offers. */
export type LinkName = 'compare' | 'showConfiguration' | 'resolveOperation' | 'copyDeleteCommands' | number;

export type ReviewMessage =
  | { kind: 'action'; row: RowId; value: RowAction }
  | { kind: 'edit'; row: RowId; field: FieldName; value: string }
  | { kind: 'toggle'; row: RowId }
  | { kind: 'link'; row: RowId; link: LinkName }
  | ListMessage
  | { kind: 'refresh' }
  /** `revision` is that of the displayed view. The message is ignored if the plan has changed since. */
  | { kind: 'run'; revision: number };

export interface ReviewView {
  revision: number;
  title: string;
  subtitles: string[];
  /** Notes that apply to the whole restore. */
  notes: Note[];
  /** Headings of the stream, the action and each entry of `RowView.cells`. */
  columns: string[];
  /** The rows of the current page. */
  rows: RowView[];
  /** Search and paging controls. Absent if the list is short. */
  list?: ListView;
  status: { text: string; isBusy: boolean };
  button: { label: string; isEnabled: boolean; isDestructive: boolean };
  refreshLabel: string;
  /** Whether input is disabled, because the user is confirming the displayed plan. */
  isLocked: boolean;
}

export interface RowView {
  id: RowId;
  name: string;
  /** Phrase with the name that the stream is restored under. Empty if the name stays the same. */
  newName: string;
  action: { label: string; value: string; options: Option[] };
  cells: Cell[];
  /** The text after the message count in the first cell. Undefined if there is no existing stream to compare. */
  comparison?: ComparisonView | undefined;
  notes: Note[];
  /** Whether the previous notes stay, dimmed, so that the fields below them do not move while the user types. */
  areNotesOutdated?: boolean;
  links: { name: LinkName; label: string }[];
  /** The button that shows the fields and the detailed notes. Absent if the row has none. */
  toggle?: { text: string; label: string; isExpanded: boolean };
  /** Empty unless the row is expanded. */
  fields: FieldView[];
}

export interface Cell {
  text: string;
  tooltip?: string;
  isWarning?: boolean;
}

/** How the configuration of an existing stream and its consumers differs from the backup. */
export interface ComparisonView {
  text: string;
  tooltip: string;
  /** The accessible name of the link `compare`. Undefined if the text is not a link. */
  linkLabel?: string | undefined;
}

export interface Option {
  value: string;
  label: string;
}

export interface FieldView {
  name: FieldName;
  label: string;
  value: string;
  hint: string;
  placeholder?: string;
  error?: string;
  /** The choices of a drop-down list. Absent for a text field. */
  options?: Option[];
  isMultiline?: boolean;
}
