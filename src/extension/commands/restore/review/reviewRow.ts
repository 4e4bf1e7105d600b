import {
  isUnusedStream,
  type JsonObject,
  type Manifest,
  type OpenedBackup,
  type PlannedStream,
  type RepairOffer,
  type SourceStream,
  type StreamConfig,
  type StreamRepair,
  type StreamState,
} from '../../../../engine';
import { bucketOf, bucketSubjectsOf } from '../../../../engine/helpers';
import type { FieldName, RowAction } from '../../../../webview/protocol/restoreReview';

/** The backup that a row's stream is restored from. */
export interface ReviewSource {
  /** The handle of `source`, if a prompt has read it. */
  backup?: OpenedBackup;
  /** Absolute path of the backup. */
  source: string;
  /** Display name of the backup. */
  name: string;
  /** True if the backup is deleted when the restore ends, so nothing may refer to it later. */
  passing?: true;
}

/** The name and configuration that a command requires for a restored stream. */
export interface RestorePreset {
  /** Fields that replace those in the backup's configuration. Null removes a field. */
  config?: JsonObject;
  /** The name that the stream must get. An existing stream of that name is replaced, and outputs stay active. */
  as?: string;
  /** The mirror whose later messages are added, unless the user chooses another action than a merge or a restore. */
  fromMirror?: string | undefined;
}

/** The parts of a row that change if the user switches to another backup. */
export interface RowBackup {
  from: ReviewSource;
  /** The stream's description in the backup. Undefined if the backup lacks the stream. */
  backedUp: Pick<SourceStream, 'config' | 'state' | 'manifestEntry'> | undefined;
  /** Undefined if the backup is not a set. */
  manifest?: Manifest | undefined;
  /** Names of all streams in the backup. */
  backupStreams?: ReadonlySet<string>;
  /** The other backups of the stream that the user may need instead. Undefined if they are unknown. */
  offers?: readonly RepairOffer[] | undefined;
}

/** One stream of a restore, with the user's choices. */
export interface ReviewRow extends RowBackup {
  id: number;
  /** Name of the stream in the backup. */
  stream: string;
  preset: RestorePreset;
  /** The stream's part of the repair plan, which determines the default action. */
  repair?: StreamRepair | undefined;
  /** The backups among which the user can switch, including the current one. Their order never changes. */
  sources?: readonly ReviewSource[];
  /** The action that the user or a button chose. See {@link actionOf}. */
  chosenAction?: RowAction | undefined;
  /** Whether _Replace_ was chosen for all streams, and not for this one in particular. */
  skipsIfUnchanged?: boolean;
  /** Whether the latest comparison found the existing stream equal to its backup. */
  isUnchanged?: boolean;
  /** The text of each field that the user has edited. */
  typed: Partial<Record<FieldName, string>>;
  isExpanded: boolean;
  /** The state of the outputs in the latest plan. It is kept while the row is planned again. */
  plannedOutputs?: PlannedStream['outputs'];
}

/** A stream on the target server. It has no configuration and state if the user may not list streams. */
export interface ExistingStream {
  config?: StreamConfig;
  state?: StreamState;
  /** Whether none of the stream's servers responds. */
  isLost?: boolean;
}

/** The streams on the target server, by name. */
export type ExistingStreams = ReadonlyMap<string, ExistingStream>;

/** Returns the name of the stream that a row would replace or skip. */
export function targetOf({ preset, stream }: ReviewRow): string {
  return preset.as ?? stream;
}

/**
 * Returns the actions that a row offers. The first deletes nothing unless a preset asks for it. `replace` precedes
 * `replaceEmpty`, because typing in a list selects the first label that starts with the text.
 */
export function listActions(row: ReviewRow, existing: ExistingStreams): [RowAction, ...RowAction[]] {
  const found = existing.get(targetOf(row));
  if (row.preset.as !== undefined)
    return [found === undefined ? 'restore' : row.chosenAction === 'replaceEmpty' ? 'replaceEmpty' : 'replace'];
  if (found === undefined) return ['restore', 'skip'];
  if (found.isLost) return ['skip', 'rename', 'replace'];
  const { config, state } = found;
  if (config !== undefined && state !== undefined && isUnusedStream({ config, state }))
    return ['skip', 'rename', 'merge', 'replace', 'replaceEmpty', 'update'];
  return ['skip', 'rename', 'merge', 'replace', 'update'];
}

/** Returns the chosen action, or else that of the repair plan, provided that it suits the stream's current state. */
export function actionOf(row: ReviewRow, existing: ExistingStreams): RowAction {
  if (isSkippedAsUnchanged(row)) return 'skip';
  const actions = listActions(row, existing);
  const planned = row.repair?.action === 'none' ? 'skip' : row.repair?.action;
  const ifOffered = (action: RowAction | undefined) => actions.find((each) => each === action);
  return ifOffered(row.chosenAction) ?? ifOffered(planned) ?? actions[0];
}

/** Returns whether a row needs no replace. With an edited option, a replace would not restore the backup as it is. */
export function isSkippedAsUnchanged({ skipsIfUnchanged, isUnchanged, typed }: ReviewRow): boolean {
  const isEdited = ([field, text]: [string, string]) =>
    (text !== '' && !(field === 'nextSequence' && text === 'auto')) || field === 'cluster' || field === 'tags';
  return skipsIfUnchanged === true && isUnchanged === true && !Object.entries(typed).some(isEdited);
}

/** Returns whether a row shows how its existing stream's configuration differs from the backup. */
export function isComparable(row: ReviewRow, existing: ExistingStreams): boolean {
  const found = existing.get(row.stream);
  return found !== undefined && !found.isLost && targetOf(row) === row.stream && !isSkippedAsUnchanged(row);
}

/** Returns whether an action sends the backup's messages, and therefore needs a plan. */
export function isUpload(action: RowAction): boolean {
  return action !== 'skip' && action !== 'update';
}

/** Returns the backup's configuration with the preset applied. */
export function configOf({ backedUp, preset, stream }: ReviewRow): StreamConfig {
  return { ...backedUp?.config, ...preset.config, name: stream };
}

/** Returns whether the user can edit the name that the stream is restored under. */
export function hasNameField(row: ReviewRow, existing: ExistingStreams): boolean {
  return row.preset.as === undefined && ['restore', 'rename'].includes(actionOf(row, existing));
}

/** Returns the name that the stream is restored under. */
export function restoredNameOf(row: ReviewRow, existing: ExistingStreams): string {
  if (!hasNameField(row, existing)) return targetOf(row);
  if (row.typed.name !== undefined) return row.typed.name.trim();
  let name = row.stream;
  for (let count = 1; existing.has(name); count += 1) name = `${row.stream}_restored${count === 1 ? '' : `_${count}`}`;
  return name;
}

/** Returns whether the stream becomes another bucket, whose subjects the engine derives from the new name. */
export function isRenamedBucket(row: ReviewRow, name: string): boolean {
  const bucket = bucketOf(row.stream);
  if (row.preset.as !== undefined || name === row.stream || bucket === undefined) return false;
  const { subjects = [] } = configOf(row);
  return bucket.kind === bucketOf(name)?.kind && subjects.every((each) => bucketSubjectsOf(bucket).includes(each));
}

/** Returns the subjects to listen on unless the user edits them. A copy must not overlap with its original. */
export function defaultSubjectsOf(row: ReviewRow, existing: ExistingStreams): string[] {
  const subjects = configOf(row).subjects ?? [];
  if (actionOf(row, existing) !== 'rename') return subjects;
  const name = restoredNameOf(row, existing);
  return subjects.map((subject) => `${name}.${subject}`);
}
