/**
 * Kind of configuration. Like all results of configuration commands, it is plain JSON that can pass through VS Code's
 * RPC. In these results, integers above 2^53 are decimal strings and absent values are null.
 */
import type { PlainError } from '../errors';
import type { Advice, NextStep } from '../nextStep';

export type ConfigurationKind = 'stream' | 'consumer';

/** A configuration value as it appears in a result. */
export type PlainValue = null | boolean | number | string | PlainValue[] | { [key: string]: PlainValue };

/**
 * How the connected server handles a changed field.
 *
 * `applies`: it accepts the change. `refused`: it rejects the entire request, so the change is not sent.
 * `probablyRefused`: it is expected to reject the request, but the change is sent because the server is newer than the
 * known versions or the plan removes the obstacle first. `ignored`: it reports success but does not store the change.
 */
export type Verdict = 'applies' | 'refused' | 'probablyRefused' | 'ignored';

/**
 * Source of the predicted outcome for a stream or consumer: `server` if the server validated the change, `rule` if a
 * built-in rule was used instead, or `unknown` if the outcome is not known until the change is sent.
 */
export type JudgedBy = 'server' | 'rule' | 'unknown';

export interface FieldChange {
  /** Path of the field: `max_age`, `placement.tags`, `metadata.owner`. */
  field: string;
  /** Current value on the server, or the server's default if the field is not set. */
  from: PlainValue;
  /** Desired value. */
  to: PlainValue;
  verdict: Verdict;
  /** The rule behind the verdict. Absent if the change applies without caveats. */
  reason?: string;
}

/**
 * Planned action for one stream or consumer: `create` or `update` it, or do nothing because it is `unchanged`, because
 * it `differs` but updates are disabled, or because the server would reject the change (`refused`).
 */
export type PlanAction = 'create' | 'update' | 'unchanged' | 'differs' | 'refused';

/** Messages that a change removes from the server, immediately unless the reason states otherwise. */
export interface MessagesAtStake {
  messages: number;
  /** Whether the count is exact. Otherwise it is an upper bound. */
  exact: boolean;
  /** Explanation, such as `max_msgs 1000 is below the 5,230 messages of the stream`. */
  reason: string;
}

/**
 * How the stream of a consumer file was determined: by the name of the file or its folder, as the only stream in the
 * surrounding files, as the only one that its `filter` matches, by the user's `answer` for that file, or as the one `selected` stream.
 */
export type StreamChoice = 'fileName' | 'folderName' | 'onlyStream' | 'filter' | 'answer' | 'selected';

export interface FieldValue {
  /** Path of the field: `max_age`, `placement.tags`, `metadata.owner`. */
  field: string;
  value: PlainValue;
}

/** One stream or consumer of a plan. */
export interface PlannedChange {
  kind: ConfigurationKind;
  stream: string;
  consumer?: string;
  /** Present if a consumer's file neither names its stream nor is named after a stream file next to it. */
  streamChosenBy?: StreamChoice;
  action: PlanAction;
  judgedBy: JudgedBy;
  changes: FieldChange[];
  /** For a creation, the fields that differ from the server's defaults. */
  values?: FieldValue[];
  /** Messages that the change removes. Such a change is sent only with a confirmation that names the stream. */
  deletes?: MessagesAtStake;
  /**
   * Present if a new consumer would start after messages that it has not processed according to a backup. This needs the same
   * confirmation as `deletes`, and so does sealing a stream.
   */
  skipsMessages?: true;
  /** The steps in which the stream and its consumers are changed, as sentences. Present for one of them, unless the order is the usual one. */
  procedure?: string[];
  /** Present if the steps stop the stream's publishers for a while. This needs a confirmation that names the stream. */
  pausesPublishers?: true;
  /** Present if only a recreation of the stream can make the change: `offered` for a refused item, and otherwise `planned`. */
  recreation?: 'offered' | 'planned';
  /** Warnings to review before applying the change. */
  warnings: string[];
  /** The restores that the warnings advise instead of the change. */
  steps?: NextStep[];
  /** Reason for the rejection, if no single field causes it. */
  error?: PlainError;
  /** Absolute path of the file that the configuration was read from. Absent if the change does not come from a file. */
  file?: string;
  /** Present if the server rejects the contents of `file`: the lines of the rejected fields that the file has, starting at 1. */
  rejectedLines?: number[];
}

/** A stream or consumer without a file that the caller has named for deletion. */
export interface PlannedDeletion {
  stream: string;
  consumer?: string;
  /** `absent` if it no longer exists, and `refused` if another item of the plan is rejected or left different. */
  action: 'delete' | 'absent' | 'refused';
  /** Present if it is deleted before the other changes, because one of them needs its subjects or its capacity. */
  isFirst?: true;
  /** Messages that are deleted with it. */
  deletes?: MessagesAtStake;
  /** Warnings to review before the deletion. */
  warnings: string[];
}

/** The outcome of a planned deletion. */
export interface AppliedDeletion {
  stream: string;
  consumer?: string;
  /** Messages that were deleted with it. They were counted at the deletion, so they can differ from those of the plan. */
  deleted?: MessagesAtStake;
  /** Folder of the safety backup. */
  savedIn?: string;
  /** The actions that bring it back from that backup. */
  steps?: NextStep[];
  /** Reasons why a message that arrived just before the deletion may be lost. */
  warnings: string[];
  /** Present if the deletion was not attempted, because another change was not applied. */
  isWithheld?: true;
  /** Present if it was not deleted, or if that is unknown. */
  error?: PlainError;
}

/** A source file that could not be used. The other files are still processed. */
export interface SourceProblem extends PlainError {
  /** Absolute path of the file. */
  file: string;
  /** Line number, starting at 1, if known. */
  line?: number;
  /** Possible streams, likeliest first. Present only for a valid consumer file whose stream is unknown. */
  candidates?: string[];
}

/** A change that was applied. */
export interface AppliedChange {
  kind: ConfigurationKind;
  stream: string;
  consumer?: string;
  action: 'create' | 'update';
  /** Fields that the server silently dropped or changed, according to its response. */
  differences: { field: string; sent: PlainValue; returned: PlainValue }[];
  /** Messages that the change has deleted. They were counted when it was sent, so they can differ from those of the plan. */
  deleted?: MessagesAtStake;
  /** Safety backup with the messages that the change has deleted. */
  savedIn?: string;
  /** Number of messages that arrived after that backup and were deleted as the stream's oldest. Absent if there are none. */
  unsaved?: number;
  /** The actions that bring back the deleted messages from a safety backup. */
  steps?: NextStep[];
  /** Changed fields that an undo cannot set back. Absent if there are none. */
  irreversible?: string[];
  /** The failure that the stream or consumer no longer survives, if it now has fewer replicas, or a step that was left out. */
  warning?: string;
  /** Present if the server is still moving the stream or adding its replicas, because no other change had to wait for that. */
  isInProgress?: true;
}

/** A stream that was replaced with its own safety backup, to change fields that no update can. */
export interface RecreatedStream {
  stream: string;
  /** Folder of the safety backup. */
  savedIn?: string;
  /** Time for which publishers were rejected. */
  pausedSeconds?: number;
  /** Sentences about what the user must do now. */
  warnings: string[];
  /** Present if the recreation failed. It states what became of the stream. */
  error?: PlainError;
}

export interface FailedChange {
  kind: ConfigurationKind;
  stream: string;
  consumer?: string;
  action: PlanAction;
  error: PlainError;
  /** Present if steps before the failure have left a change on the server. The error describes it. */
  isPartlyApplied?: true;
}

export interface RestoreConfigurationResult {
  plan: PlannedChange[];
  /** Files of the source that could not be read as a configuration. */
  problems: SourceProblem[];
  /** Files that have no effect, although they are valid. Absent if there are none. */
  warnings?: Advice[];
  /** Streams and consumers that a folder has no file for. They are kept. Absent if there are none. */
  onlyOnServer?: { stream: string; consumer?: string }[];
  /** The deletions of the plan. Absent if none was requested. */
  deletions?: PlannedDeletion[];
  applied: AppliedChange[];
  failed: FailedChange[];
  /** The streams that were recreated, or were to be. Absent if there are none. */
  recreated?: RecreatedStream[];
  /** The streams and consumers that were deleted, or were to be. Absent if there are none. */
  deleted?: AppliedDeletion[];
  /** Folder with the previous configurations of the affected streams and consumers. Applying it undoes the updates. */
  saved?: string;
  /** For a successful undo, what it has not brought back, such as deleted messages. Absent if there is nothing. */
  afterUndo?: Advice[];
}

/** A file whose stream or consumer no longer exists, identified by its content at the time it was reported. */
export interface GoneFile {
  name: string;
  /** SHA-256 of the file, in lowercase hex. */
  sha256: string;
}

export interface BackupConfigurationResult {
  /** Absolute path of the configuration folder. */
  directory: string;
  /** Sorted names of the files that were created or changed. A file in a subfolder has the form `folder/name.json`. */
  written: string[];
  unchanged: string[];
  /** Names of the files that were removed, with confirmation, because their stream or consumer no longer exists. */
  removed: string[];
  /** Remaining files whose stream or consumer no longer exists. Pass them as `removeGone` to remove them. */
  gone: GoneFile[];
  /** Folder with the previous contents of overwritten or removed files. Absent if there were none. */
  replaced?: string;
  /** Files that were not updated because their format or stream is unknown. Absent if there were none. */
  skipped?: SourceProblem[];
  /** Sentences about the other files that were not read, such as templates. Absent if there were none. */
  warnings?: string[];
  /**
   * Streams and consumers that could not be read from the server or written to disk. The others were still processed.
   */
  failed: { stream: string; consumer?: string; error: PlainError }[];
}

/** A field that differs between two configurations, with defaults applied. */
export interface ComparedField {
  /** Path of the field: `max_age`, `placement.tags`, `metadata.owner`. */
  field: string;
  /** Left value, from the backup. */
  from: PlainValue;
  /** Right value, from the server or the other backup. */
  to: PlainValue;
}

/** One stream or consumer of a comparison. */
export interface ComparedConfiguration<State extends string> {
  kind: ConfigurationKind;
  stream: string;
  consumer?: string;
  state: State;
  /** Differing fields. Empty unless `state` is `differs`. */
  changes: ComparedField[];
  /** Values of the file that have no effect on the server. Absent if there are none. */
  ignored?: (FieldValue & { reason: string })[];
}

/** An item that could not be compared. All other items were still compared. */
export interface ComparisonProblem extends PlainError {
  /** Absolute path of a file of a backup. */
  file?: string;
  /** Line number, starting at 1, if known. */
  line?: number;
  /** Name of a stream that the server did not report, or to which the file appears to belong. */
  stream?: string;
  /** Possible streams, likeliest first. Present only for a valid consumer file whose stream is unknown. */
  candidates?: string[];
}

/** Result of a comparison with the server. `onlyInBackup`: missing on the server. `onlyLive`: missing in the backup. */
export type LiveState = 'same' | 'differs' | 'onlyInBackup' | 'onlyLive';

export interface CompareWithLiveResult {
  /** Streams sorted by name, each followed by its consumers. */
  compared: ComparedConfiguration<LiveState>[];
  problems: ComparisonProblem[];
  /** Files that have no effect although they are valid, and values that no server accepts. Absent if there are none. */
  warnings?: Advice[];
}

/**
 * Result of comparing two backups, which can be in either chronological order. `onlyLeft` and `onlyRight`: the item
 * exists only in that backup. `notInLeft` and `notInRight`: that backup has no information, because it covered other
 * streams, excluded consumers or failed to save the item.
 */
export type BackupState = 'same' | 'differs' | 'onlyLeft' | 'onlyRight' | 'notInLeft' | 'notInRight';

export interface CompareBackupsResult {
  /** Streams sorted by name, each followed by its consumers. */
  compared: ComparedConfiguration<BackupState>[];
  problems: ComparisonProblem[];
}
