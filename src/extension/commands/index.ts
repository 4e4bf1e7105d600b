import type { RowCommandName } from '../ids';
import type { BackupSets } from '../services/backups/backupSets';
import type { BackupSetManager } from '../services/backups/backupSetManager';
import type { Extractions } from '../services/backups/extractions';
import type { BackupVerifier } from '../services/backups/verifier';
import type { Comparisons } from '../services/configuration/comparisons';
import type { Connections } from '../services/contexts/connections';
import type { Configurations } from '../services/configuration/configurations';
import type { FileContexts } from '../services/configuration/fileContexts';
import { ContextEditor } from '../services/contexts/contextEditor';
import type { ContextGuard } from '../services/contexts/contextGuard';
import type { Contexts } from '../services/contexts/contexts';
import type { Drafts } from '../services/documents/drafts';
import type { PlanPages } from '../services/documents/planPages';
import type { RefreshRequests } from '../services/refreshRequests';
import type { MessagePages } from '../services/documents/messagePages';
import type { ResultPages } from '../services/documents/resultPages';
import type { Copies } from '../services/runs/copies';
import type { Promotions } from '../services/runs/promotions';
import type { ContextAccess } from '../services/runs/contextAccess';
import type { RestoreCleanUps } from '../services/recovery/restoreCleanUps';
import type { Peers } from '../services/recovery/peers';
import type { Recoveries } from '../services/recovery/recoveries';
import type { Resets } from '../services/recovery/resets';
import type { Runbooks } from '../services/recovery/runbooks';
import type { Settings } from '../services/settings';
import type { Runner } from '../services/runs/runner';
import type { Removals } from '../services/runs/removals';
import type { Transfers } from '../services/runs/transfers';
import type { Log } from '../ui/log';
import type { Notifier } from '../ui/notify';
import { allowProgram } from './contexts/allowProgram';
import { backupAccount } from './backup/backupAccount';
import { BackupPrompts } from './backup/backupPrompts';
import { backupConfiguration } from './backup/backupConfiguration';
import { createBackupRowCommands } from './backup/rowCommands';
import { backupStream } from './backup/backupStream';
import { copyBackup } from './sets/copyBackup';
import { deleteBackup } from './sets/deleteBackup';
import { pruneBackups } from './sets/pruneBackups';
import { renameBackup } from './sets/renameBackup';
import { cancel } from './cancel';
import { changeStreams, createStreamChangePlanner } from './plan/changeStreams';
import { planChange } from './plan/planChange';
import type { CommandTable, RowCommand } from './options/command';
import { compareBackups } from './compare/compareBackups';
import { compareWithLive } from './compare/compareWithLive';
import { ComparisonPrompts } from './compare/comparisonPrompts';
import { ConfigurationBackupPrompts } from './backup/configurationBackupPrompts';
import { ConfigurationSources } from './plan/configurationSources';
import { ConfigurationPrompts } from './plan/configurationPrompts';
import { CopyPrompts } from './copy/copyPrompts';
import { copyStream } from './copy/copyStream';
import { promoteMirror } from './copy/promoteMirror';
import { PromotionPrompts } from './copy/promotionPrompts';
import { ContextConnection } from './contexts/contextConnection';
import { ContextPrompts } from './contexts/contextPrompts';
import { createDeleteCommands } from './delete/deleteCommands';
import { DeletePrompts } from './delete/deletePrompts';
import { MessageLossPrompts } from './plan/messageLossPrompts';
import { exportTgz } from './restore/exportTgz';
import { extractToStore } from './restore/extractToStore';
import { ExistingStreamPrompts } from './restore/existingStreamPrompts';
import { openBackupFolder } from './backup/openBackupFolder';
import { createMessagesCommands } from './messages/messagesCommands';
import { showMessages } from './messages/showMessages';
import { createPlanCommands } from './plan/planCommands';
import { cleanUpRestore } from './recovery/cleanUpRestore';
import { acceptReset } from './recovery/acceptReset';
import { assessRecovery } from './recovery/assessRecovery';
import { openRunbook } from './recovery/openRunbook';
import { createRecoveryRowCommands } from './recovery/recoveryRowCommands';
import { removePeer } from './recovery/removePeer';
import { PeerRemovalPrompts } from './recovery/peerRemovalPrompts';
import { scaleReplicas } from './recovery/scaleReplicas';
import { stepDown } from './recovery/stepDown';
import { SystemContexts } from './recovery/systemContexts';
import { refresh } from './refresh';
import { removeContext } from './contexts/removeContext';
import { restoreConfiguration } from './plan/restoreConfiguration';
import { createEditedRestorePlanner, RestoreChangePrompts } from './restore/restoreChangePrompts';
import { RestorePrompts } from './restore/restorePrompts';
import { restoreStream } from './restore/restoreStream';
import { addContext, editContext } from './contexts/saveContext';
import { scheduleBackups } from './schedules/scheduleBackups';
import { selectContext } from './contexts/selectContext';
import { showConfiguration, showInformation } from './contexts/showLive';
import { testContext } from './contexts/testContext';
import { showLog } from './showLog';
import { verifyBackup } from './backup/verifyBackup';
import { WritePrompts } from './contexts/writePrompts';
import { connectContext } from './contexts/connectContext';

/** The services that commands depend on. Each command receives only those that it needs. */
export interface CommandServices {
  backupSets: BackupSets;
  verifier: BackupVerifier;
  setManager: BackupSetManager;
  extractions: Extractions;
  log: Log;
  notifier: Notifier;
  requests: RefreshRequests;
  runner: Runner;
  transfers: Transfers;
  removals: Removals;
  copies: Copies;
  promotions: Promotions;
  recoveries: Recoveries;
  runbooks: Runbooks;
  resets: Resets;
  restoreCleanUps: RestoreCleanUps;
  peers: Peers;
  settings: Settings;
  pages: ResultPages;
  messages: MessagePages;
  access: ContextAccess;
  guard: ContextGuard;
  contexts: Contexts;
  connections: Connections;
  comparisons: Comparisons;
  fileContexts: FileContexts;
  configurations: Configurations;
  plans: PlanPages;
  drafts: Drafts;
}

/**
 * Creates all commands: those that accept an options object, and those that are available only on rows and documents.
 */
export function createCommands(services: CommandServices): {
  table: CommandTable;
  rows: Readonly<Record<RowCommandName, RowCommand>>;
} {
  const { log, notifier, requests, runner, transfers, pages, configurations, plans, drafts, guard } = services;
  const connection = createContextConnection(services);
  const writePrompts = new WritePrompts(guard);
  const contextPrompts = new ContextPrompts(services.access, connection);
  const editor = new ContextEditor(services.contexts);
  const contextCommandServices = { contexts: services.contexts, editor, prompts: contextPrompts, connection, notifier };
  const backupPrompts = new BackupPrompts(transfers, contextPrompts, notifier, services.backupSets);
  const messageLossPrompts = new MessageLossPrompts(backupPrompts);
  const sources = new ConfigurationSources(configurations, services.backupSets);
  const configurationPrompts = new ConfigurationPrompts(
    configurations,
    contextPrompts,
    sources,
    plans,
    messageLossPrompts,
    writePrompts,
    notifier,
  );
  const configurationBackups = new ConfigurationBackupPrompts(configurations, backupPrompts, notifier);
  const { backupSets, comparisons, fileContexts } = services;
  const comparisonPrompts = new ComparisonPrompts(comparisons, backupSets, contextPrompts, fileContexts, notifier);
  const restorePrompts = new RestorePrompts(
    transfers,
    backupSets,
    contextPrompts,
    new ExistingStreamPrompts(contextPrompts, configurationPrompts),
    new RestoreChangePrompts(contextPrompts, drafts, notifier),
    writePrompts,
    pages,
    notifier,
  );
  const copyPrompts = new CopyPrompts(services.copies, contextPrompts, writePrompts, restorePrompts);
  const promotionPrompts = new PromotionPrompts(
    services.promotions,
    contextPrompts,
    writePrompts,
    { backups: backupPrompts, copies: copyPrompts, configurations: configurationPrompts },
    notifier,
  );
  const { recoveries, peers } = services;
  const systemContexts = new SystemContexts(services.settings, services.access, contextPrompts, peers);
  const peerRemovalPrompts = new PeerRemovalPrompts(
    peers,
    recoveries,
    contextPrompts,
    systemContexts,
    writePrompts,
    restorePrompts,
    notifier,
  );
  const table: CommandTable = {
    addContext: addContext(contextCommandServices),
    editContext: editContext(contextCommandServices),
    removeContext: removeContext(editor, contextPrompts),
    selectContext: selectContext(editor, contextPrompts),
    testContext: testContext(services.connections, connection, contextPrompts),
    backupStream: backupStream(transfers, backupPrompts),
    backupAccount: backupAccount(transfers, backupPrompts),
    scheduleBackups: scheduleBackups(services, contextPrompts, backupPrompts),
    backupConfiguration: backupConfiguration(configurations, configurationBackups),
    restoreConfiguration: restoreConfiguration(configurations, guard, configurationPrompts),
    compareWithLive: compareWithLive(comparisons, comparisonPrompts),
    compareBackups: compareBackups(comparisons, comparisonPrompts),
    changeStreams: changeStreams(configurations, guard, drafts, contextPrompts),
    restoreStream: restoreStream(transfers, guard, restorePrompts),
    copyStream: copyStream(services.copies, guard, copyPrompts),
    openRunbook: openRunbook(services.runbooks, contextPrompts),
    cleanUpRestore: cleanUpRestore(services.restoreCleanUps, services.recoveries, guard, {
      contexts: contextPrompts,
      writes: writePrompts,
      notifier,
    }),
    promoteMirror: promoteMirror(services.promotions, guard, promotionPrompts),
    acceptReset: acceptReset(services.resets, contextPrompts, notifier),
    assessRecovery: assessRecovery(recoveries, contextPrompts),
    removePeer: removePeer(peers, guard, peerRemovalPrompts),
    stepDown: stepDown(peers, guard, {
      contexts: contextPrompts,
      systems: systemContexts,
      writes: writePrompts,
      notifier,
    }),
    scaleReplicas: scaleReplicas(configurations, peers, guard, {
      ...{ contexts: contextPrompts, plans: configurationPrompts, notifier },
    }),
    exportTgz: exportTgz(services.extractions, backupSets, notifier),
    extractToStore: extractToStore(services.extractions, backupSets, notifier),
    copyBackup: copyBackup(services.setManager, backupSets, notifier),
    deleteBackup: deleteBackup(services.setManager, backupSets),
    pruneBackups: pruneBackups(services.setManager, backupSets, notifier),
    renameBackup: renameBackup(services.setManager, backupSets),
    verifyBackup: verifyBackup(services.verifier, services.backupSets, notifier),
    cancel: cancel(runner),
    openBackupFolder: openBackupFolder(services.backupSets),
    refresh: refresh(requests),
    showConfiguration: showConfiguration(services.access, contextPrompts),
    showInformation: showInformation(services.access, contextPrompts),
    ...createDeleteCommands(services.removals, guard, services.messages, {
      contexts: contextPrompts,
      deletes: new DeletePrompts(services.removals, writePrompts, notifier),
    }),
    showLog: showLog(log),
    showMessages: showMessages(services.messages, contextPrompts, services.backupSets),
  };
  const retry: RowCommand = async (selection) => void (await table.refresh.prompt(selection));
  const rows = {
    ...createBackupRowCommands(services.backupSets),
    ...createPlanCommands(plans, configurationPrompts),
    ...createMessagesCommands(services.messages),
    ...createRecoveryRowCommands(recoveries, systemContexts),
    planChange: planChange(drafts, {
      change: createStreamChangePlanner(configurationPrompts),
      restore: createEditedRestorePlanner((...restore) => restorePrompts.restoreFrom(...restore)),
    }),
    allowProgram: allowProgram(connection, retry),
    connectContext: connectContext(connection, retry),
    retry,
  };
  return { table, rows };
}

function createContextConnection({ contexts, connections, notifier }: CommandServices): ContextConnection {
  return new ContextConnection(contexts, connections, notifier);
}
