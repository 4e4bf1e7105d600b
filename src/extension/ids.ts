// Identifiers that `package.json` and the code share.
import type { Bucket, NextStep, RunStep } from '../engine';
import type { RowAction } from '../webview/protocol/restoreReview';
import type { JetStreamVerbs } from './api';
import type { CommandName } from './commandSpecs';

/** Name of an API method and of its command. */
export type ApiCommandName = keyof JetStreamVerbs;

/** The options object of a command. */
export type OptionsOf<V extends ApiCommandName> = Parameters<JetStreamVerbs[V]>[0];
export type ResultOf<V extends ApiCommandName> = Awaited<ReturnType<JetStreamVerbs[V]>>;

/** Name of a command that is not part of the API. Most of these act on a row of a view. */
export type RowCommandName = Exclude<CommandName, ApiCommandName>;

export type CommandId = `jetstream.${CommandName}`;

export function commandId(commandName: CommandName): CommandId {
  return `jetstream.${commandName}`;
}

/** The command of a click on a stream's row. It has no arguments, and is not contributed, so no menu offers it. */
export const streamClickCommandId = `${commandId('showConfiguration')}.onClick`;

/**
 * A bucket in a backup, or on a server if there is no `source`. A backed-up bucket can also have a context, with which
 * it is compared and into which it is restored.
 */
export type BucketTarget = {
  readonly bucket: Bucket;
  /** Whether to read from the server even if a large reply could close a leaf node connection. */
  readonly force?: boolean;
} & (
  | { readonly source: string; readonly context?: string }
  | { readonly source?: undefined; readonly context: string }
);

/** A key or object. */
export type EntryTarget = BucketTarget & {
  readonly name: string;
  /** Default: the latest revision. */
  readonly revision?: bigint;
  /** The revision on the server that the user has seen, or 0 for none. */
  readonly expectedRevision?: bigint;
};

/** A list of entries or revisions, which may be filtered and paged. Each method reads it and then updates its rows. */
export interface EntryListTarget {
  readonly origin: BucketTarget;
  readonly filter?: string;
  setFilter?(filter: string): Promise<void>;
  showMore?(): Promise<void>;
  /** @param force Whether to allow reads that could close a leaf node connection. */
  refresh(force?: boolean): Promise<void>;
}

/**
 * The command target that a view row or an Explorer file specifies. Rows are class instances that implement this
 * interface, which distinguishes them from plain options objects. Other callers use `createCommandTarget`.
 */
export interface CommandTarget {
  readonly context?: string;
  readonly stream?: string;
  readonly consumer?: string;
  /** Name of a server in the context's cluster. */
  readonly server?: string;
  /** Absolute path or remote address of a file or folder that contains a backup. */
  readonly source?: string;
  /** Further folders, if the row stands for several safety backups, or for the files of several workspace folders. */
  readonly otherSources?: readonly string[];
  /** Absolute path or remote address of the file or folder that the row represents. */
  readonly path?: string;
  /** The action that the review of a restore preselects for existing streams. */
  readonly restoreAction?: RowAction;
  /** The advice that a button follows. The command applies those of its fields that select no item. */
  readonly step?: NextStep;
  /** The steps that continue an interrupted restore. They select its backups, streams and options. */
  readonly runSteps?: readonly RunStep[];
  /** The warnings that the review of `runSteps` shows. */
  readonly runWarnings?: readonly string[];
  /** Set for a row that groups the backups of a context. It is never selected together with other kinds of rows. */
  readonly isGroup?: true;
  /** URI of a plan document. */
  readonly plan?: string;
  /** URI of a draft document, in which the user edits a requested configuration. */
  readonly draft?: string;
  /** URI of a messages document. */
  readonly messages?: string;
  /**
   * The keys or objects that the row represents. Such a row specifies no context, source or stream, so that a command
   * for streams never acts on the entire bucket.
   */
  readonly entries?: readonly EntryTarget[];
  readonly entryList?: EntryListTarget;
  /** URI of a document that shows a value or object. */
  readonly entryDocument?: string;
  /**
   * Returns the selection of the row's view. A menu passes the selection itself, but a key binding passes only the
   * focused row.
   */
  readonly selectedWith?: () => readonly CommandTarget[];
  /** The row that has replaced this one. VS Code keeps passing the earlier row if both look the same. */
  readonly latest?: CommandTarget;
  /** Cancels the operation that the row represents. */
  readonly cancel?: () => void;
  /** The stream whose file an export opens afterward. */
  readonly streamToEdit?: string;
}

/** URI schemes of the documents that this extension provides. */
export const uriSchemes = {
  /** Scheme of a document that shows a configuration plan for the user to apply or cancel. */
  plan: 'jetstream-plan',
  result: 'jetstream-result',
  /** Scheme of a Markdown report, such as that of a restore drill. */
  report: 'jetstream-report',
  /** Scheme of a document that shows one page of a stream's messages. */
  messages: 'jetstream-messages',
  /** Scheme of a document that shows a value or object. It also appears in `package.json`. */
  entry: 'jetstream-entry',
  /**
   * Scheme of a draft document, in which the user edits a requested configuration. It also appears in `package.json`.
   */
  draft: 'jetstream-draft',
  /** Scheme of a document that lists the recovery steps for an account that has lost a server. */
  runbook: 'jetstream-runbook',
  /** Scheme of a document that shows the current configuration on the server. */
  live: 'jetstream-live',
  /**
   * Scheme of a document that shows a configuration that is embedded in a backup, or converted from the format of its
   * file.
   */
  backup: 'jetstream-backup',
  /** Scheme of a document that shows a file of a backup in object storage. */
  remote: 'jetstream-remote',
} as const;

export const viewIds = {
  contexts: 'jetstream.contexts',
  backups: 'jetstream.backups',
  bucket: 'jetstream.bucket',
  recovery: 'jetstream.recovery',
} as const;

/** Context keys that the `when` clauses in `package.json` use. */
export const contextKeys = {
  /** Whether a transfer is in progress. */
  running: 'jetstream.running',
  /** Mode of the Recovery view: `is` for the actual state, or `supposed` for a simulation. */
  recovery: 'jetstream.recoveryShown',
  /** Whether any known context has a data loss that is neither restored nor accepted. */
  hasDataLoss: 'jetstream.hasDataLoss',
  /** Paths of the workspace's folders that contain a server's store. */
  storeFolders: 'jetstream.storeFolders',
  /** Paths of the workspace's folders that the NATS CLI has written a backup to. */
  natsCliFolders: 'jetstream.natsCliFolders',
  /** Whether a usable context exists. */
  hasContexts: 'jetstream.hasContexts',
  /** Whether the Backups view has a backup or a remote location. */
  hasBackups: 'jetstream.hasBackups',
  /** Whether the Backups view has an encrypted set or a remote location. */
  mayNeedPrivateKey: 'jetstream.mayNeedPrivateKey',
  /** Whether this window has connected to a cluster. */
  hasCluster: 'jetstream.hasCluster',
  /** Whether an interrupted operation can be finished or rolled back. */
  hasUnfinishedOperations: 'jetstream.hasUnfinishedOperations',
  /** Whether the Bucket view has anything to show. */
  bucketShown: 'jetstream.bucketShown',
  /** URIs of the plans that await a decision. */
  openPlans: 'jetstream.openPlans',
  /** URIs of the open plans that have changes to apply. */
  applicablePlans: 'jetstream.applicablePlans',
  /** Whether the active editor is a diff with the server that has changes to apply. */
  canApplyComparison: 'jetstream.canApplyComparison',
  /** URIs of the drafts that can be planned. */
  drafts: 'jetstream.drafts',
  /** Paths of the known backups that contain messages. */
  backupFolders: 'jetstream.backupFolders',
  /** Paths of the folders in the Backups view that contain configuration files. */
  backupConfigurationFolders: 'jetstream.backupConfigurationFolders',
  /** Paths of the mapped folders, of their configuration files, and of the subfolders in between. */
  mappedPaths: 'jetstream.mappedPaths',
} as const;

/** The steps of the walkthrough, in order. */
export const walkthroughSteps = [
  'context',
  'backup',
  'review',
  'restore',
  'recovery',
  'storage',
  'schedule',
  'drill',
] as const;
export type WalkthroughStep = (typeof walkthroughSteps)[number];

/** Returns the context key that marks a walkthrough step as complete. */
export function stepDoneKey(step: WalkthroughStep): string {
  return `jetstream.done.${step}`;
}
