import type { JetStreamVerbs } from './api';

interface CommandSpec {
  /**
   * `api` for a command that accepts an options object and is also an API method. The other commands are only
   * interactive, and are grouped by the view or document that they belong to.
   */
  group: 'api' | 'backup' | 'bucket' | 'messages' | 'plan' | 'recovery' | 'storage' | 'other';
  /**
   * The effect on a context's server. `reads` only reads, `writes` changes something, `destroys` can also delete data
   * that the caller names, and `local` does not use the server. A test checks that every command that writes respects
   * read-only and protected contexts.
   */
  effect: 'reads' | 'writes' | 'destroys' | 'local';
  /** Whether the API method can write a stream's messages to files, and therefore accepts `allowUnencrypted`. */
  savesMessages?: true;
  /** `required` if the command does nothing without a selected row or document. By default, a selection is optional. */
  selection?: 'required' | 'ignored';
  /**
   * Whether a second command, `<ID>.inTitle`, serves the button in a view's title bar. VS Code passes that button the
   * focused row just as it passes the clicked row to a context menu, so one command could not distinguish the two.
   */
  hasTitleCommand?: true;
}

const specs = {
  acceptReset: { group: 'api', effect: 'reads' },
  addContext: { group: 'api', effect: 'local', hasTitleCommand: true },
  assessRecovery: { group: 'api', effect: 'reads', hasTitleCommand: true },
  backupAccount: { group: 'api', effect: 'reads', savesMessages: true },
  backupConfiguration: { group: 'api', effect: 'reads' },
  backupStream: { group: 'api', effect: 'reads', savesMessages: true },
  cancel: { group: 'api', effect: 'local' },
  changeStreams: { group: 'api', effect: 'destroys', savesMessages: true },
  cleanUpRestore: { group: 'api', effect: 'destroys' },
  compareBackups: { group: 'api', effect: 'local' },
  compareBucket: { group: 'api', effect: 'reads' },
  compareWithLive: { group: 'api', effect: 'reads' },
  copyBackup: { group: 'api', effect: 'local' },
  copyStream: { group: 'api', effect: 'destroys', savesMessages: true },
  deleteBackup: { group: 'api', effect: 'local' },
  deleteConsumer: { group: 'api', effect: 'destroys', savesMessages: true },
  deleteMessage: { group: 'api', effect: 'destroys', savesMessages: true },
  deleteStream: { group: 'api', effect: 'destroys', savesMessages: true },
  editContext: { group: 'api', effect: 'local' },
  exportTgz: { group: 'api', effect: 'local', savesMessages: true },
  extractToStore: { group: 'api', effect: 'local' },
  getEntry: { group: 'api', effect: 'reads' },
  getEntryHistory: { group: 'api', effect: 'local' },
  listEntries: { group: 'api', effect: 'reads' },
  openBackupFolder: { group: 'api', effect: 'local', hasTitleCommand: true },
  openRunbook: { group: 'api', effect: 'reads' },
  promoteMirror: { group: 'api', effect: 'destroys', savesMessages: true },
  pruneBackups: { group: 'api', effect: 'local', hasTitleCommand: true },
  purgeStream: { group: 'api', effect: 'destroys', savesMessages: true },
  refresh: { group: 'api', effect: 'reads', hasTitleCommand: true },
  removeContext: { group: 'api', effect: 'local' },
  removePeer: { group: 'api', effect: 'destroys' },
  renameBackup: { group: 'api', effect: 'local' },
  repair: { group: 'api', effect: 'destroys', savesMessages: true },
  restoreConfiguration: { group: 'api', effect: 'destroys', savesMessages: true },
  restoreConsumers: { group: 'api', effect: 'destroys' },
  restoreEntries: { group: 'api', effect: 'writes', savesMessages: true },
  restoreStream: { group: 'api', effect: 'destroys', savesMessages: true },
  rollBackStream: { group: 'api', effect: 'destroys', savesMessages: true },
  runDrill: { group: 'api', effect: 'local' },
  salvageStore: { group: 'api', effect: 'local', savesMessages: true },
  scaleReplicas: { group: 'api', effect: 'destroys' },
  scheduleBackups: { group: 'api', effect: 'reads' },
  selectContext: { group: 'api', effect: 'local' },
  showConfiguration: { group: 'api', effect: 'reads' },
  showInformation: { group: 'api', effect: 'reads' },
  showLog: { group: 'api', effect: 'local', hasTitleCommand: true },
  showMessages: { group: 'api', effect: 'reads' },
  stepDown: { group: 'api', effect: 'writes' },
  testContext: { group: 'api', effect: 'reads' },
  verifyBackup: { group: 'api', effect: 'local' },

  closeBackupFolder: { group: 'backup', effect: 'local', selection: 'required' },
  copyBackupPath: { group: 'backup', effect: 'local', selection: 'required' },
  hideBackupFiles: { group: 'backup', effect: 'local', selection: 'ignored' },
  openBackupConfiguration: { group: 'backup', effect: 'local', selection: 'required' },
  openBackupFile: { group: 'backup', effect: 'local', selection: 'required' },
  removeAbandonedBackup: { group: 'backup', effect: 'local', selection: 'required' },
  revealBackup: { group: 'backup', effect: 'local', selection: 'required' },
  revealBackupInOS: { group: 'backup', effect: 'local', selection: 'required' },
  showBackupFiles: { group: 'backup', effect: 'local', selection: 'ignored' },

  closeBucketView: { group: 'bucket', effect: 'local', selection: 'required' },
  compareEntry: { group: 'bucket', effect: 'reads', selection: 'required' },
  filterEntries: { group: 'bucket', effect: 'reads', selection: 'required' },
  openEntry: { group: 'bucket', effect: 'reads', selection: 'required' },
  refreshEntries: { group: 'bucket', effect: 'reads', selection: 'required' },
  restoreEntry: { group: 'bucket', effect: 'writes', selection: 'required' },
  saveEntry: { group: 'bucket', effect: 'reads', selection: 'required' },
  showEntryHistory: { group: 'bucket', effect: 'reads', selection: 'required' },
  showMoreEntries: { group: 'bucket', effect: 'reads', selection: 'required' },

  filterMessages: { group: 'messages', effect: 'reads' },
  goToMessage: { group: 'messages', effect: 'reads' },
  showNewerMessages: { group: 'messages', effect: 'reads' },
  showNewestMessages: { group: 'messages', effect: 'reads' },
  showOlderMessages: { group: 'messages', effect: 'reads' },
  toggleMessageBytes: { group: 'messages', effect: 'local' },

  applyPlan: { group: 'plan', effect: 'destroys', selection: 'required' },
  applyPlanAndMerge: { group: 'plan', effect: 'destroys', selection: 'required' },
  applyPlanCreations: { group: 'plan', effect: 'writes', selection: 'required' },
  cancelPlan: { group: 'plan', effect: 'local', selection: 'required' },
  showPlanDifferences: { group: 'plan', effect: 'local', selection: 'required' },
  planDeletions: { group: 'plan', effect: 'local', selection: 'required' },
  planRecreation: { group: 'plan', effect: 'local', selection: 'required' },
  togglePlanUpdates: { group: 'plan', effect: 'local', selection: 'required' },
  undoPlan: { group: 'plan', effect: 'destroys', selection: 'required' },

  chooseSystemContext: { group: 'recovery', effect: 'reads' },
  dismissConsumers: { group: 'recovery', effect: 'reads', selection: 'required' },
  endSupposition: { group: 'recovery', effect: 'local' },
  openRecoveryReport: { group: 'recovery', effect: 'local' },
  sortRecovery: { group: 'recovery', effect: 'local' },
  supposeLoss: { group: 'recovery', effect: 'local' },

  // These are not part of the API, so that no task or other extension can add a bucket or a recipient.
  addBackupLocation: { group: 'storage', effect: 'local', hasTitleCommand: true },
  addPrivateKey: { group: 'storage', effect: 'local' },
  forgetPrivateKeys: { group: 'storage', effect: 'local', selection: 'ignored' },
  removeBackupLocation: { group: 'storage', effect: 'local' },
  setUpEncryption: { group: 'storage', effect: 'local' },
  showLocationAsOf: { group: 'storage', effect: 'local' },
  updateLocationCredentials: { group: 'storage', effect: 'local' },

  allowProgram: { group: 'other', effect: 'reads', selection: 'required' },
  applyComparison: { group: 'other', effect: 'destroys' },
  applyToOtherContext: { group: 'other', effect: 'destroys', selection: 'required' },
  backupAccountConfiguration: { group: 'other', effect: 'reads', hasTitleCommand: true },
  matchContext: { group: 'other', effect: 'local' },
  chooseConfigurationFolder: { group: 'other', effect: 'local' },
  connectContext: { group: 'other', effect: 'reads', selection: 'required' },
  copyAllBackups: { group: 'other', effect: 'local', selection: 'required' },
  excludeConsumer: { group: 'other', effect: 'local', selection: 'required' },
  exportMessages: { group: 'other', effect: 'local', selection: 'required' },
  forgetMessages: { group: 'other', effect: 'local', selection: 'required' },
  planChange: { group: 'other', effect: 'destroys', selection: 'required' },
  resolveOperation: { group: 'other', effect: 'destroys' },
  restoreLostStreams: { group: 'other', effect: 'destroys' },
  retry: { group: 'other', effect: 'reads', selection: 'required' },
  showBackupHistory: { group: 'other', effect: 'reads', hasTitleCommand: true },
  showRecoveryMap: { group: 'other', effect: 'reads' },
} satisfies Record<string, CommandSpec> & Record<keyof JetStreamVerbs, CommandSpec & { group: 'api' }>;

export type CommandName = keyof typeof specs;

/** The names of the commands in a group. */
export type CommandNameIn<Group extends CommandSpec['group']> = {
  [Name in CommandName]: (typeof specs)[Name]['group'] extends Group ? Name : never;
}[CommandName];

/** Every command. Titles and menus are in `package.json`, and the lazily loaded handlers are in `commands/index.ts`. */
export const commandSpecs: Readonly<Record<CommandName, CommandSpec>> = specs;
export const commandNames = Object.keys(specs) as CommandName[];
