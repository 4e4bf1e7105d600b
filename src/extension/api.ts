/**
 * The extension's API: `activate()` returns it, and every verb is also the command `jetstream.<verb>`, which takes the
 * same options object and gives the same result.
 *
 * Called with an options object a verb asks nothing and shows no dialog. What is missing or contradictory rejects at once
 * with a {@link BackupError}: `code` says what is wrong, `option` names the option. Results are plain JSON.
 */
import type { CancellationToken } from 'vscode';
import type {
  AcceptResetResult,
  BackupConfigurationResult,
  BackupError,
  BackupResult,
  CleanUpRestoreResult,
  CompareBackupsResult,
  CompareWithLiveResult,
  ContextFile,
  CopyBackupResult,
  DeleteBackupResult,
  ExportTgzResult,
  ExtractToStoreResult,
  GoneFile,
  JsonObject,
  PruneBackupsResult,
  RecoveryReport,
  RemovePeerResult,
  RemoveResult,
  RenameBackupResult,
  RestoreConfigurationResult,
  RestoreResult,
  ScaleReplicasResult,
  StepDownResult,
  VerifyResult,
} from '../engine';

export type {
  AcceptResetResult,
  FoundReset,
  SafetyReason,
  StreamReset,
  AccountBackup,
  AppliedChange,
  BackupConfigurationResult,
  BackupResult,
  CleanedUpStream,
  CleanUpRestoreResult,
  ComparedConfiguration,
  ComparedField,
  CompareBackupsResult,
  CompareWithLiveResult,
  ComparisonProblem,
  CopyBackupResult,
  DeleteBackupResult,
  Difference,
  ExportTgzResult,
  ExtractedStream,
  ExtractToStoreResult,
  FailedChange,
  FieldChange,
  GoneFile,
  MessagesAtStake,
  PlannedChange,
  PruneBackupsResult,
  PrunedSet,
  RecoveryReport,
  RemovedSet,
  RemovePeerResult,
  RemoveResult,
  RenameBackupResult,
  ReplacedStream,
  ReplacementStep,
  ReplicaOutcome,
  RestoreConfigurationResult,
  RestoreResult,
  ScaleReplicasResult,
  StepDownResult,
  StreamBackupResult,
  StreamFigures,
  StreamRecovery,
  StreamRestoreResult,
  VerifiedArchive,
  VerifyProblem,
  VerifyResult,
} from '../engine';
export type { BackupError };

/** What every verb that runs for long takes. */
export interface Cancellable {
  /** Ends the run; what was done until then is in the result. */
  token?: CancellationToken;
}

/** What every verb takes that changes something on a context's server. */
export interface Writing {
  /**
   * The context's name once more: wanted for a context of the setting `jetstream.protectedContexts`. A list where a call writes
   * to several such contexts.
   */
  confirmContext?: string | string[];
}

/** What both backups know. */
export interface BackupOptions extends Cancellable {
  /** Name of the context. */
  context: string;
  /** The folder that sets are made in, instead of the setting's: absolute, or relative to the first workspace folder. */
  directory?: string;
  /** With the consumers and their positions; true unless told. */
  consumers?: boolean;
  /** Keep what is whole when the run is cancelled; true unless told. */
  keepPartial?: boolean;
}

/** `jetstream.backupStream`: data of one or more streams. */
export interface BackupStreamOptions extends BackupOptions {
  /** One name or several. */
  streams: string | string[];
  /** The server proves every record before it sends the first; slow, and silent meanwhile. False unless told. */
  checkMessages?: boolean;
  /** Bytes of one chunk; brought into 1 KiB … 1 MiB. */
  chunkSize?: number;
  /** Bytes that may be on the way, for servers from 2.12.5 on; brought into 1 KiB … 32 MiB. */
  windowSize?: number;
}

/** `jetstream.backupAccount`: configuration of every stream and consumer; with `data` also every snapshot. */
export interface BackupAccountOptions extends Omit<BackupOptions, 'context'> {
  /** Name of the context, or those of several: then it is one run, and `accounts` of the result tells each set. */
  context: string | string[];
  /** False unless told. */
  data?: boolean;
  /** Only these streams; for one context. */
  streams?: string | string[];
}

/**
 * `jetstream.scheduleBackups`: a set of the whole account every so many hours, while any window of VS Code is open. It replaces
 * the schedule that the context has. For a protected or read-only context a person is asked each time.
 */
export interface ScheduleBackupsOptions {
  /** Name of the context. */
  context: string;
  /** From the last set to the next, 1 to 8,760; 0 ends the schedule. */
  hours: number;
  /** As {@link BackupOptions.directory}. It is kept as an absolute path. */
  directory?: string;
  /** With the messages; true unless told. */
  data?: boolean;
}

/** `jetstream.restoreStream`: every stream found in a folder, or the chosen ones. */
export interface RestoreStreamOptions extends Cancellable, Writing {
  /** Name of the context that is restored into. */
  context: string;
  /** A set, a stream's folder, or an account folder of the `nats` command line. */
  source: string;
  streams?: string | string[];
  /**
   * What becomes of a stream that exists; `fail` unless told. `update` brings its configuration, and that of its durable
   * consumers, to the backup's by the plan of `restoreConfiguration`; its messages stay as they are. `replace` backs it up
   * and verifies that, deletes it, and restores the backup's; if that fails, it is put back. `replaced` of the result tells
   * each step. Wants `confirm`. A stream without a leader is waited for. If the cluster then reports all its servers offline
   * (10118), it is replaced without a safety backup; otherwise see `assumeLost`.
   */
  existing?: 'fail' | 'skip' | 'update' | 'replace';
  /**
   * Names of streams that `replace` may delete without a safety backup although the cluster does not report them as lost:
   * they do not reply, or have no quorum. Requires `confirm` too. A stream that its server keeps offline is never replaced.
   */
  assumeLost?: string | string[];
  /**
   * Whether to disable the outputs of the restored streams: push consumers deliver to `_INACTIVE.<stream>.<subject>`, and
   * `republish` and `allow_msg_schedules` are removed, as is a mirror or source that reads a work queue or uses a named
   * consumer. Default: false. The result's `warnings` then list each output of a stream that gets a new name.
   */
  inactive?: boolean;
  /** 1 to 5, instead of the backup's. */
  replicas?: number;
  /** Placement, instead of the backup's. */
  cluster?: string;
  tags?: string | string[];
  /** Fields of a stream's configuration, instead of the backup's; null takes one away. */
  config?: JsonObject;
  /**
   * Another name for the stream, or by their names in the backup those of several. Messages keep their subjects; where the
   * stream itself is there too, `config` gives others for new ones.
   */
  renameTo?: string | Record<string, string>;
  /**
   * Names of streams that may be replaced, of which a failed restore is cleaned up (what it left on the server is deleted),
   * and of which an update of the configuration may delete messages.
   */
  confirm?: string | string[];
}

/** `jetstream.copyStream`: streams of one context into another, with their consumers, without keeping a backup. */
export interface CopyStreamOptions extends Cancellable, Writing {
  /** Name of the context that is read. */
  from: string;
  /** Name of the context that gets the streams; `confirmContext` repeats it. May be the same, with `renameTo`. */
  to: string;
  /** One name or several. */
  streams: string | string[];
  /** What becomes of a stream that `to` has; `fail` unless told. `replace` as in {@link RestoreStreamOptions.existing}. */
  existing?: 'fail' | 'replace';
  /** See {@link RestoreStreamOptions.assumeLost}. */
  assumeLost?: string | string[];
  /** See {@link RestoreStreamOptions.inactive}. */
  inactive?: boolean;
  /** As {@link RestoreStreamOptions.renameTo}. */
  renameTo?: string | Record<string, string>;
  /** 1 to 5, instead of the stream's own. */
  replicas?: number;
  /** Placement, instead of the stream's own. */
  cluster?: string;
  tags?: string | string[];
  /** As {@link RestoreStreamOptions.config}: a copy beside the stream needs other subjects. */
  config?: JsonObject;
  /** Names of streams that may be replaced, and of which a failed copy is cleaned up: what it left in `to` is deleted. */
  confirm?: string | string[];
}

/** `jetstream.promoteMirror`: work goes on with a mirror, as the stream that it mirrors is lost. */
export interface PromoteMirrorOptions extends Cancellable, Writing {
  context: string;
  /** The mirror. */
  stream: string;
  /**
   * The name under which it goes on; that of the lost stream unless told, as a copy that takes its place. With the mirror's
   * own name it becomes a stream itself: at once from nats-server 2.12 on, before by a backup that replaces it.
   */
  as?: string;
  /** That it takes; unless told those of the lost stream, by its configuration file or by its messages. */
  subjects?: string | string[];
  /**
   * The name of the lost stream, where the cluster still has it: what its servers have is given up. And that of the mirror
   * where that becomes the stream.
   */
  confirm?: string | string[];
  /** The name of the origin, to delete it although the cluster does not report it as lost; see {@link RestoreStreamOptions.assumeLost}. */
  assumeLost?: string | string[];
}

/** `jetstream.backupConfiguration`: configuration files only, rewritten in place in a folder that is kept in git. */
export interface BackupConfigurationOptions extends Cancellable {
  context: string;
  /** Absolute, or relative to the first workspace folder; `<backupFolder>/<context>/config` unless told. */
  directory?: string;
  /** Only these streams and their consumers. */
  streams?: string | string[];
  /**
   * Removes files whose stream or consumer no longer exists. `true` removes all of them, limited to `streams` if given. A
   * list from `gone` of an earlier result removes only those files, unless they have changed since. Copies of the removed
   * files are kept in the folder that the result returns as `replaced`. Default: false.
   */
  removeGone?: boolean | GoneFile[];
}

/** `jetstream.restoreConfiguration`: creates what is missing and, with `updateStreams`, updates what differs. */
export interface RestoreConfigurationOptions extends Cancellable, Writing {
  context: string;
  /** Anything that holds configuration: a folder of `stream_*.json`, one such file, a set. */
  source: string;
  /** Streams and consumers that exist and differ are updated; otherwise they are reported and left. False unless told. */
  updateStreams?: boolean;
  /** Makes the plan and changes nothing. False unless told. */
  dryRun?: boolean;
  /** Only these streams and their consumers. */
  streams?: string | string[];
  /** Only this file of the source. */
  file?: string;
  /** Names of streams of which an update may delete messages. */
  confirm?: string | string[];
}

/** `jetstream.changeStreams`: the same change to several streams. */
export interface ChangeStreamsOptions extends Cancellable, Writing {
  context: string;
  streams: string | string[];
  /**
   * Fields of a stream's configuration with their new values: an object's members are changed one by one, a list
   * replaces a list, null takes a field away.
   */
  change: JsonObject;
  /** Makes the plan and changes nothing. False unless told. */
  dryRun?: boolean;
  /** Names of streams of which the change may delete messages. */
  confirm?: string | string[];
}

/** What `jetstream.refresh` reads again. */
export interface RefreshOptions {
  /** The context whose server is asked again; all contexts and everything on disk where it is left out. */
  context?: string;
  /** Only this stream of the context. */
  stream?: string;
}

/** A context, by the fields of its file: `url`, `user`, `password`, `creds`, … An empty text clears a field. */
export interface ContextOptions extends ContextFile {
  /** The context's name, which is its file's. */
  name: string;
}

export interface SelectContextOptions {
  name: string;
}

/** `jetstream.testContext`: whether a context's server can be reached. */
export interface TestContextOptions {
  name: string;
}

/** The server that a context leads to. */
export interface TestContextResult {
  serverName: string;
  serverVersion: string;
}

export interface RemoveContextOptions {
  name: string;
  /** The name once more. */
  confirm: string;
}

/** `jetstream.verifyBackup`: proves a backup whole, without a server. */
export interface VerifyBackupOptions extends Cancellable {
  /** Absolute path of a set, a stream's folder, or an account folder of the `nats` command line. */
  source: string;
}

/** `jetstream.deleteBackup`: whole backup sets, to the trash where there is one. */
export interface DeleteBackupOptions {
  /** One set or several: absolute, or relative to the first workspace folder. None that is being written or read is touched. */
  source: string | string[];
  /** The name of each set's folder once more, or its whole path. */
  confirm: string | string[];
  /** Also where there is no trash; else such a set stays. False unless told. */
  forGood?: boolean;
}

/** `jetstream.renameBackup`: gives a backup set a name of its own. It stays the backup that it is, of the time that it is of. */
export interface RenameBackupOptions {
  /** A set: absolute, or relative to the first workspace folder. */
  source: string;
  /** Of its folder, such as `before-migration`; the time of the backup, as it was named first, will do too. */
  name: string;
}

/** `jetstream.copyBackup`: a backup set into another folder, or onto another drive. */
export interface CopyBackupOptions extends Cancellable {
  /** As {@link RenameBackupOptions.source}. */
  source: string;
  /** A folder for backups, made where it is not there: the copy is `<target>/<context>/<name of the set>`. None is replaced. */
  target: string;
}

/**
 * `jetstream.pruneBackups`: keeps so many backups of each stream, and removes sets that none of them needs. Days, weeks (from
 * Monday) and months are those of UTC, by the time in the manifest.
 *
 * Whatever the numbers, of each stream its newest verified backup stays, and so does any newer one. Damaged and unverified ones
 * take no place. Sets with a name of their own stay, and those whose date is in the future.
 */
export interface PruneBackupsOptions extends Cancellable {
  /** Absolute, or relative to the first workspace folder; the backup folders of the workspace unless told. */
  folder?: string;
  /** Only sets of this context; unless told those of each context by themselves. */
  context?: string;
  /** The last so many. At least one of the four numbers is wanted. */
  keepLast?: number;
  /** The last one of each of the last so many days that have one; so too the weeks and the months. */
  daily?: number;
  weekly?: number;
  monthly?: number;
  /** Tells what would go and what stays, and removes nothing. False unless told. */
  dryRun?: boolean;
  /**
   * The sets that may go, each by its `directory` or the name of its folder. Without it nothing is removed, and the result tells
   * what would be.
   */
  confirm?: string | string[];
  /** As {@link DeleteBackupOptions.forGood}. */
  forGood?: boolean;
}

/** `jetstream.exportTgz`: writes `stream_<NAME>.tgz` from a data backup. */
export interface ExportTgzOptions extends Cancellable {
  /** A set, a stream's folder, an account folder of the `nats` command line, or an archive of up to nats-server 2.14. */
  source: string;
  /** The folder that gets the files; made where it is not there. No file in it is replaced. */
  target: string;
  /** All of the source unless told. */
  streams?: string | string[];
}

/** `jetstream.extractToStore`: lays a backup into the data directory of a stopped server without a cluster. */
export interface ExtractToStoreOptions extends Cancellable {
  /** As {@link ExportTgzOptions.source}. */
  source: string;
  /** What the server's configuration calls `store_dir`, or the folder `jetstream` in it. */
  storeDirectory: string;
  /** `$G` where the server has no accounts, else the name in its configuration, or the public key of one from an operator. */
  account: string;
  /** All of the source unless told. */
  streams?: string | string[];
  /** Fields of a stream's configuration, instead of the backup's; null takes one away. */
  config?: JsonObject;
  /** Of the server that will start, such as `2.12.0`; unless told what the data directory shows of it. */
  serverVersion?: string;
  /**
   * `stopped`: you know that no server runs on the directory. Wanted where the system cannot show it: a server leaves no
   * lock, and has no file open while it has no stream.
   */
  confirm?: string;
}

/** `jetstream.compareWithLive`: opens what differs as diffs, the backup left and live right; nothing where all is the same. */
export interface CompareWithLiveOptions extends Cancellable {
  /** Name of the context. */
  context: string;
  /**
   * A file, a folder of configuration files, a set, a stream's folder, …: absolute, or relative to the first workspace
   * folder. One of a whole account is also compared with the live streams that are not in it; a file stands for itself.
   */
  source: string;
  /** Only these streams and their consumers. */
  streams?: string | string[];
  /** False for the result alone; true unless told. */
  openDiffs?: boolean;
}

/** `jetstream.compareBackups`: opens what differs between the configurations of two backups as diffs. */
export interface CompareBackupsOptions extends Cancellable {
  /** As {@link CompareWithLiveOptions.source}. */
  left: string;
  right: string;
  /** False for the result alone; true unless told. */
  openDiffs?: boolean;
}

/** `jetstream.assessRecovery`: whether each stream of an account would survive, and what heals it. */
export interface AssessRecoveryOptions extends Cancellable {
  /** Name of the context. */
  context: string;
  /** A context of the system account of the same servers, instead of that of `jetstream.systemContexts`. */
  systemContext?: string;
  /** Names of servers: the report says what would be if they were lost too. */
  without?: string | string[];
}

/** `jetstream.openRunbook`: a page with what to do now, in order, for an account that has lost a server. */
export interface OpenRunbookOptions {
  /** Name of the context. */
  context: string;
}

/**
 * `jetstream.showConfiguration` and `jetstream.showInformation`: a live stream or consumer as a read-only document, which is
 * read again every few seconds while it is visible.
 */
export interface ShowLiveOptions {
  /** Name of the context. */
  context: string;
  stream: string;
  /** A consumer of the stream, instead of the stream itself. */
  consumer?: string;
}

/** What all commands take that delete something on a server. */
export interface DeletingOptions extends Cancellable, Writing {
  /** Name of the context. */
  context: string;
  /** Makes a verified backup of each stream first, and deletes nothing of one that cannot be saved. True unless told. */
  backup?: boolean;
  /** The names of what goes, once more: of each stream, or of the consumer. */
  confirm: string | string[];
}

/** `jetstream.deleteStream` */
export interface DeleteStreamOptions extends DeletingOptions {
  streams: string | string[];
}

/** `jetstream.purgeStream`: deletes messages. Those that come after the backup stay. */
export interface PurgeStreamOptions extends DeletingOptions {
  streams: string | string[];
  /** Only messages of this subject, with `*` and `>` for any. */
  subject?: string;
}

/** `jetstream.deleteConsumer` */
export interface DeleteConsumerOptions extends DeletingOptions {
  stream: string;
  consumer: string;
}

/** `jetstream.deleteMessage`: `confirm` is the name of the stream. */
export interface DeleteMessageOptions extends DeletingOptions {
  stream: string;
  /** Its sequence, as text. */
  seq: string;
}

/**
 * `jetstream.showMessages`: messages of a stream as a read-only document, the newest first, that leads to those before and
 * after them. Without `from` and `since` the last ones. The archive of a backup is verified before its first page, which
 * `token` cancels.
 */
export interface ShowMessagesOptions extends Cancellable {
  /** Name of the context whose stream it is, or else `source`. */
  context?: string;
  /** A backup with data: an absolute path, as {@link VerifyBackupOptions} takes it. */
  source?: string;
  stream: string;
  /** Only messages of this subject, with `*` and `>` for any. */
  subject?: string;
  /** Begins at this sequence, or at the next one that is there. As text, as it may pass 2^53. */
  from?: string;
  /** Begins at this time: RFC 3339. Not together with `from`. */
  since?: string;
  /** Messages of a page, 1 to 1,000; 20 unless told. With more than 20 less is shown of long bodies. */
  limit?: number;
}

/**
 * Options of `jetstream.acceptReset`, which accepts that streams lost their messages. The reset is no longer reported, and
 * a prune can remove the backups from before it. Nothing is written to the server.
 */
export interface AcceptResetOptions extends Cancellable {
  context: string;
  /** Streams without an open reset are ignored. */
  streams: string | string[];
}

/**
 * `jetstream.cleanUpRestore`: what restores that failed left in a cluster. The name of such a stream stays taken, and it can be
 * restored only after what is there was deleted. A stream that took a message or has a consumer is never deleted.
 */
export interface CleanUpRestoreOptions extends Cancellable, Writing {
  context: string;
  /** Only these streams; all of the context unless told. */
  streams?: string | string[];
  /** Names of streams that may be deleted. Without it nothing is changed, and the result tells what is there. */
  confirm?: string | string[];
}

/** What a change of the cluster needs of a user of the system account. */
export interface UsingSystemAccount {
  /** A context of the system account of the same servers, instead of that of `jetstream.systemContexts`. */
  systemContext?: string;
}

/**
 * `jetstream.removePeer`: takes a server out of streams, so that another one takes its place; or, without streams, out of the
 * cluster for good, with all that it alone has of every account.
 */
export interface RemovePeerOptions extends Cancellable, Writing, UsingSystemAccount {
  context: string;
  /** Name of the server, or its id where no server knows its name any more. */
  peer: string;
  /** The server's name once more. */
  confirm: string;
  stream?: string | string[];
  /**
   * Out of the cluster: how many streams may lose messages by it. Wanted once there are any; the error that asks for it names
   * them.
   */
  atStake?: number;
  /**
   * Out of the cluster: contexts of other accounts that have streams on these servers, which are looked at too. One that loses
   * messages by it is written to as well.
   */
  contexts?: string | string[];
  /** Out of the cluster: also where there are accounts that none of the contexts is of, whose streams nobody can see. */
  unseen?: boolean;
  /** Also where the server answers, or where nobody knows whether another one can take its place. False unless told. */
  force?: boolean;
}

/** `jetstream.stepDown`: has the leader of a stream, of a consumer, or without a stream that of the meta group give up. */
export interface StepDownOptions extends Cancellable, Writing, UsingSystemAccount {
  context: string;
  stream?: string;
  consumer?: string;
  /** Name of the server that shall lead (2.11 and later); elected unless told. */
  peer?: string;
  /** Taken, and not wanted: nothing is lost. */
  confirm?: string;
}

/** `jetstream.scaleReplicas`: gives streams more or fewer replicas, and waits until they are current. */
export interface ScaleReplicasOptions extends Cancellable, Writing {
  context: string;
  stream: string | string[];
  /** 1 to 5. */
  replicas: number;
  /** Names of the streams that get fewer than they have. */
  confirm?: string | string[];
}

/** A folder to show in the Backups view. */
export interface OpenBackupFolderOptions {
  /** Absolute path of a backup set, a backup folder of the `nats` command line, or a folder that holds such. */
  source: string;
}

/** What the extension does for another extension, a key binding, a task or a test. */
export interface JetStreamVerbs {
  /** Resolves with what became of each stream; rejects only if the run could not start. */
  backupStream(options: BackupStreamOptions): Promise<BackupResult>;
  backupAccount(options: BackupAccountOptions): Promise<BackupResult>;
  /** Resolves once the schedule is saved; a backup that is due begins then. */
  scheduleBackups(options: ScheduleBackupsOptions): Promise<void>;
  /** Resolves with the files that were written; each is rewritten only where it changed. */
  backupConfiguration(options: BackupConfigurationOptions): Promise<BackupConfigurationResult>;
  /** Resolves with the plan and what became of it. What is updated is saved first; nothing is ever deleted. */
  restoreConfiguration(options: RestoreConfigurationOptions): Promise<RestoreConfigurationResult>;
  /** Resolves with the plan and what became of it, as `restoreConfiguration` does. */
  changeStreams(options: ChangeStreamsOptions): Promise<RestoreConfigurationResult>;
  /** Verifies the whole source before the first byte is sent, and reads back what was restored. */
  restoreStream(options: RestoreStreamOptions): Promise<RestoreResult>;
  /** Resolves with what became of each stream, as `restoreStream` does. */
  copyStream(options: CopyStreamOptions): Promise<RestoreResult>;
  /** Resolves with what became of the mirror: `restored` as a copy, or `updated`. */
  promoteMirror(options: PromoteMirrorOptions): Promise<RestoreResult>;
  /** Resolves with the state of each stream and consumer; what could not be compared is in `problems`. */
  compareWithLive(options: CompareWithLiveOptions): Promise<CompareWithLiveResult>;
  compareBackups(options: CompareBackupsOptions): Promise<CompareBackupsResult>;
  /** Resolves with all that is wrong; rejects only where there is no backup. After a cancel it is not `whole`. */
  verifyBackup(options: VerifyBackupOptions): Promise<VerifyResult>;
  /** Resolves with what was found, and what became of it. It takes some ten seconds, as a restore that goes on looks alike. */
  cleanUpRestore(options: CleanUpRestoreOptions): Promise<CleanUpRestoreResult>;
  /** Resolves with the streams whose resets were accepted. */
  acceptReset(options: AcceptResetOptions): Promise<AcceptResetResult>;
  /** Resolves with what the Recovery view shows. */
  assessRecovery(options: AssessRecoveryOptions): Promise<RecoveryReport>;
  /** Resolves with what became of each stream, once its replicas are current or do not go on. */
  removePeer(options: RemovePeerOptions): Promise<RemovePeerResult>;
  /** Resolves with who led and who leads. */
  stepDown(options: StepDownOptions): Promise<StepDownResult>;
  /** Resolves as {@link removePeer}. */
  scaleReplicas(options: ScaleReplicasOptions): Promise<ScaleReplicasResult>;
  /** Resolves with what became of each set. */
  deleteBackup(options: DeleteBackupOptions): Promise<DeleteBackupResult>;
  /** Resolves with its new path. */
  renameBackup(options: RenameBackupOptions): Promise<RenameBackupResult>;
  /** Resolves once every file of the copy was read again and has the size and SHA-256 of the manifest; else nothing is left of it. */
  copyBackup(options: CopyBackupOptions): Promise<CopyBackupResult>;
  /** Resolves with each set, whether it stays and why, and what became of those that go. */
  pruneBackups(options: PruneBackupsOptions): Promise<PruneBackupsResult>;
  /**
   * Resolves with the files. Extracted in `<store_dir>/jetstream/<account>/streams/<NAME>` each is what a stopped server
   * reads at its start; it can also be verified and restored like any backup.
   */
  exportTgz(options: ExportTgzOptions): Promise<ExportTgzResult>;
  /** Resolves with what became of each stream: it is there whole, or not at all. Nothing that exists is replaced. */
  extractToStore(options: ExtractToStoreOptions): Promise<ExtractToStoreResult>;
  /** Saves a new context, as a file that the `nats` command line reads too. */
  addContext(options: ContextOptions): Promise<void>;
  /** Changes the given fields of a context; all others stay. */
  editContext(options: ContextOptions): Promise<void>;
  removeContext(options: RemoveContextOptions): Promise<void>;
  /** Makes a context the one that commands and the `nats` command line use first. */
  selectContext(options: SelectContextOptions): Promise<void>;
  /** Resolves with the server; rejects with the reason why it cannot be reached. */
  testContext(options: TestContextOptions): Promise<TestContextResult>;
  /** Ends all that runs. */
  cancel(options: object): Promise<void>;
  /** Reads the servers and the disk again. */
  refresh(options: RefreshOptions): Promise<void>;
  /** Shows a folder in the Backups view, this time and from now on in this workspace. */
  openBackupFolder(options: OpenBackupFolderOptions): Promise<void>;
  /** Opens the page. It follows the cluster while it is visible. */
  openRunbook(options: OpenRunbookOptions): Promise<void>;
  /** Opens the configuration, as JSON. Rejects where there is no such stream or consumer. */
  showConfiguration(options: ShowLiveOptions): Promise<void>;
  /** Opens what the server says of configuration, state, replicas and consumers, in words. */
  showInformation(options: ShowLiveOptions): Promise<void>;
  /** Resolves with what became of each stream, and where it was saved. */
  deleteStream(options: DeleteStreamOptions): Promise<RemoveResult>;
  purgeStream(options: PurgeStreamOptions): Promise<RemoveResult>;
  deleteConsumer(options: DeleteConsumerOptions): Promise<RemoveResult>;
  deleteMessage(options: DeleteMessageOptions): Promise<RemoveResult>;
  /** Opens the messages. Rejects where they cannot be read. */
  showMessages(options: ShowMessagesOptions): Promise<void>;
  /** Shows the log channel. */
  showLog(options: object): Promise<void>;
}

/** What `activate()` returns. */
export type JetStreamBackupApi = JetStreamVerbs;
