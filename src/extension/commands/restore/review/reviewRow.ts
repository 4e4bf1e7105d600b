import type { LostStream, OpenedBackup, OtherBackups } from '../../../../engine';
import {
  isUnusedStream,
  type JsonObject,
  type PlannedStream,
  type SourceStream,
  type StreamConfig,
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
}

/** One stream of a restore, with the user's choices. */
export interface ReviewRow {
  id: number;
  /** Name of the stream in the backup. */
  stream: string;
  from: ReviewSource;
  /** The stream's description in the backup. Undefined if the backup lacks the stream. */
  backedUp: Pick<SourceStream, 'config' | 'state' | 'manifestEntry'> | undefined;
  preset: RestorePreset;
  /** The data loss that the restore is meant to repair. The stream is then restored or replaced by default. */
  loss?: LostStream | undefined;
  /** The other backups of the stream that the user may need instead. Undefined if they are unknown. */
  otherBackups?: OtherBackups | undefined;
  /** The action that the user chose. See {@link actionOf}. */
  chosenAction?: RowAction;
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

/** Returns the actions that a row offers. The first deletes nothing unless a preset asks for it. */
export function listActions(row: ReviewRow, existing: ExistingStreams): [RowAction, ...RowAction[]] {
  const found = existing.get(targetOf(row));
  if (row.preset.as !== undefined) return [found === undefined ? 'restore' : 'replace'];
  if (found === undefined) return ['restore', 'skip'];
  if (found.isLost) return ['skip', 'rename', 'replace'];
  const { config, state } = found;
  return config !== undefined && state !== undefined && isUnusedStream({ config, state })
    ? ['skip', 'replaceEmpty', 'rename', 'replace', 'update']
    : ['skip', 'rename', 'replace', 'update'];
}

/** Returns the chosen action, or the default if the stream was created or deleted since the user chose. */
export function actionOf(row: ReviewRow, existing: ExistingStreams): RowAction {
  const actions = listActions(row, existing);
  return actions.find((action) => action === row.chosenAction) ?? defaultActionOf(row, existing);
}

function defaultActionOf(row: ReviewRow, existing: ExistingStreams): RowAction {
  const actions = listActions(row, existing);
  const { loss } = row;
  if (loss === undefined) return actions[0];
  // A stream without a responding server may still come back with its data.
  if (loss.isOld || existing.get(row.stream)?.isLost === true) return 'skip';
  return actions.find((action) => action === 'restore' || action === 'replaceEmpty') ?? 'replace';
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
