/** Names that the manifest and the code share, with the types that go with them. */
import type { JetStreamVerbs } from './api';

export type Verb = keyof JetStreamVerbs;

/** The options object of a verb's command, and what it resolves to. */
export type OptionsOf<V extends Verb> = Parameters<JetStreamVerbs[V]>[0];
export type ResultOf<V extends Verb> = Awaited<ReturnType<JetStreamVerbs[V]>>;

/** Commands on what a row of a view stands for; they are not in the API. */
export type RowVerb =
  | 'allowProgram'
  | 'connectContext'
  | 'planChange'
  | 'retry'
  | PlanVerb
  | MessagesVerb
  | BackupRowVerb
  | RecoveryRowVerb;

/** The command for interrupted operations. It works on a row of the Recovery view and from the palette. */
export type OperationVerb = 'resolveOperation';

/** What is done on the page of a plan. */
export type PlanVerb =
  'applyPlan' | 'applyPlanCreations' | 'cancelPlan' | 'showPlanDifferences' | 'togglePlanUpdates' | 'undoPlan';

/** What is done on a document with messages: by what stands above them, and in the palette for the one that is being read. */
export const messagesVerbs = [
  'filterMessages',
  'goToMessage',
  'showNewerMessages',
  'showNewestMessages',
  'showOlderMessages',
  'toggleMessageBytes',
] as const;
export type MessagesVerb = (typeof messagesVerbs)[number];

/** What is done with the account's row of the Recovery view. As there is one at most, the palette has these too. */
export const recoveryRowVerbs = [
  'chooseSystemContext',
  'endSupposition',
  'openRecoveryReport',
  'sortRecovery',
  'supposeLoss',
] as const;
export type RecoveryRowVerb = (typeof recoveryRowVerbs)[number];

/** What is done with a row of the Backups view. */
export type BackupRowVerb =
  | 'closeBackupFolder'
  | 'copyBackupPath'
  | 'openBackupConfiguration'
  | 'removeAbandonedBackup'
  | 'revealBackup'
  | 'revealBackupInOS';

/**
 * What a command does to a context's server: it only *reads*; it *writes* there; it may also *destroy* something, and then
 * only what its caller names; or it is *local* and does nothing there. Those that write are kept from read-only contexts,
 * and want the name of a protected one.
 */
export type Effect = 'reads' | 'writes' | 'destroys' | 'local';

export const commandEffects: Readonly<Record<Verb | RowVerb | OperationVerb, Effect>> = {
  acceptReset: 'reads',
  addContext: 'local',
  allowProgram: 'reads',
  applyPlan: 'destroys',
  applyPlanCreations: 'writes',
  assessRecovery: 'reads',
  backupAccount: 'reads',
  backupConfiguration: 'reads',
  backupStream: 'reads',
  cancel: 'local',
  cancelPlan: 'local',
  changeStreams: 'destroys',
  chooseSystemContext: 'reads',
  cleanUpRestore: 'destroys',
  closeBackupFolder: 'local',
  compareBackups: 'local',
  compareWithLive: 'reads',
  connectContext: 'reads',
  copyBackup: 'local',
  copyBackupPath: 'local',
  copyStream: 'destroys',
  deleteConsumer: 'destroys',
  deleteMessage: 'destroys',
  deleteStream: 'destroys',
  deleteBackup: 'local',
  editContext: 'local',
  endSupposition: 'local',
  exportTgz: 'local',
  extractToStore: 'local',
  filterMessages: 'reads',
  goToMessage: 'reads',
  openBackupConfiguration: 'local',
  openBackupFolder: 'local',
  openRecoveryReport: 'local',
  openRunbook: 'reads',
  planChange: 'destroys',
  promoteMirror: 'destroys',
  purgeStream: 'destroys',
  pruneBackups: 'local',
  refresh: 'reads',
  removeAbandonedBackup: 'local',
  removeContext: 'local',
  removePeer: 'destroys',
  renameBackup: 'local',
  resolveOperation: 'destroys',
  restoreConfiguration: 'destroys',
  restoreStream: 'destroys',
  retry: 'reads',
  revealBackup: 'local',
  revealBackupInOS: 'local',
  scaleReplicas: 'destroys',
  scheduleBackups: 'reads',
  selectContext: 'local',
  showConfiguration: 'reads',
  showInformation: 'reads',
  showLog: 'local',
  showMessages: 'reads',
  showNewerMessages: 'reads',
  showNewestMessages: 'reads',
  showOlderMessages: 'reads',
  showPlanDifferences: 'local',
  sortRecovery: 'local',
  stepDown: 'writes',
  supposeLoss: 'local',
  testContext: 'reads',
  toggleMessageBytes: 'local',
  togglePlanUpdates: 'local',
  undoPlan: 'destroys',
  verifyBackup: 'local',
};

export type CommandId = `jetstream.${Verb | RowVerb | OperationVerb}`;

export function commandId(verb: Verb | RowVerb | OperationVerb): CommandId {
  return `jetstream.${verb}`;
}

/** The verbs that have a button in the title bar of a view. */
export const titleVerbs = [
  'addContext',
  'assessRecovery',
  'openBackupFolder',
  'pruneBackups',
  'refresh',
  'showLog',
] as const satisfies readonly Verb[];

/**
 * What such a button runs: a command of its own, for VS Code passes the focused row to it just as it passes a clicked row to
 * a menu, so that nobody could tell one from the other.
 */
export function titleCommandId(verb: (typeof titleVerbs)[number]): `${CommandId}.inTitle` {
  return `${commandId(verb)}.inTitle`;
}

/**
 * What a row of a view, or a file of the Explorer, already says of what a command is to work on. Rows are objects of
 * classes that implement it; that they are not plain objects tells them from an options object.
 */
export interface CommandTarget {
  readonly context?: string;
  readonly stream?: string;
  readonly consumer?: string;
  /** A server of the context's cluster, by its name. */
  readonly server?: string;
  /** A file or folder that holds a backup: an absolute path. */
  readonly source?: string;
  /** What the row stands for on this machine's disk: an absolute path. */
  readonly path?: string;
  /** The address of a plan's page. */
  readonly plan?: string;
  /** The address of a document in which somebody writes down what they want. */
  readonly draft?: string;
  /** The address of a document with messages. */
  readonly messages?: string;
  /** What is selected in the view of the row. A menu passes that too; a key passes the focused row alone. */
  readonly selectedWith?: () => readonly CommandTarget[];
  /** Ends the work that it stands for. */
  readonly cancel?: () => void;
}

/** Schemes of documents that only this extension can show. */
export const uriSchemes = {
  /** A plan of configuration, open to be decided on. */
  plan: 'jetstream-plan',
  result: 'jetstream-result',
  /** Messages of a stream, a page at a time. */
  messages: 'jetstream-messages',
  /** A document in which somebody writes down what they want. Its name is in the manifest too. */
  draft: 'jetstream-draft',
  /** What to do with an account that has lost a server. */
  runbook: 'jetstream-runbook',
  /** A configuration as the server has it now. */
  live: 'jetstream-live',
  /** A configuration that is inside something, or in another form than its file has. */
  backup: 'jetstream-backup',
} as const;

export const viewIds = {
  contexts: 'jetstream.contexts',
  backups: 'jetstream.backups',
  recovery: 'jetstream.recovery',
} as const;

/** What `when` clauses of the manifest ask. */
export const contextKeys = {
  /** Whether a transfer is under way. */
  running: 'jetstream.running',
  /** What the Recovery view shows of a context: what `is`, or what is `supposed`. */
  recovery: 'jetstream.recoveryShown',
  /** The addresses of the plans that wait for a decision. */
  openPlans: 'jetstream.openPlans',
  /** Those of them that have something to apply. */
  applicablePlans: 'jetstream.applicablePlans',
  /** The addresses of the documents that can be planned. */
  drafts: 'jetstream.drafts',
  /** The paths of backups with data that are known. */
  backupFolders: 'jetstream.backupFolders',
  /** The paths of known folders with configuration files. */
  configurationFolders: 'jetstream.configurationFolders',
} as const;

/** The steps of the walkthrough, in their order. */
export const walkthroughSteps = ['context', 'backup', 'review', 'restore', 'recovery'] as const;
export type WalkthroughStep = (typeof walkthroughSteps)[number];

/** The context key that a step's completion event waits for. */
export function stepDoneKey(step: WalkthroughStep): string {
  return `jetstream.done.${step}`;
}
