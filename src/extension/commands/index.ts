import type { Services } from '../createServices';
import type { RowCommandName } from '../ids';
import { ContextEditor } from '../services/contexts/contextEditor';
import {
  createBackupAccountCommand,
  createBackupAccountConfigurationCommand,
  createBackupConfigurationCommand,
  createBackupStreamCommand,
} from './backup/backupCommands';
import { BackupPrompts } from './backup/backupPrompts';
import { ConfigurationBackupPrompts } from './backup/configurationBackupPrompts';
import { createOpenBackupFolderCommand } from './backup/openBackupFolder';
import { createBackupRowCommands } from './backup/rowCommands';
import { createBucketCommands } from './buckets/bucketCommands';
import { createCompareBackupsCommand, createCompareWithLiveCommand } from './compare/compareCommands';
import { ComparisonPrompts } from './compare/comparisonPrompts';
import { ContextMatchPrompts } from './configurationFiles/contextMatchPrompts';
import { excludeConsumer } from './configurationFiles/excludeConsumer';
import { FolderPrompts } from './configurationFiles/folderPrompts';
import { TargetPrompts } from './configurationFiles/targetPrompts';
import { ConsumerPrompts } from './consumers/consumerPrompts';
import { ConsumerRestores } from './consumers/consumerRestores';
import { createRestoreConsumersCommand } from './consumers/restoreConsumers';
import {
  createAllowProgramCommand,
  createConnectContextCommand,
  createRemoveContextCommand,
  createSelectContextCommand,
  createTestContextCommand,
} from './contexts/contextCommands';
import { ContextConnectionPrompts } from './contexts/contextConnection';
import { ContextPrompts } from './contexts/contextPrompts';
import { createAddContextCommand, createEditContextCommand } from './contexts/saveContext';
import { createShowConfigurationCommand, createShowInformationCommand } from './contexts/showLive';
import { WritePrompts } from './contexts/writePrompts';
import { CopyPrompts } from './copy/copyPrompts';
import { createCopyStreamCommand } from './copy/copyStream';
import { createPromoteMirrorCommand } from './copy/promoteMirror';
import { PromotionPrompts } from './copy/promotionPrompts';
import { createDeleteCommands } from './delete/deleteCommands';
import { DeletePrompts } from './delete/deletePrompts';
import { createShowBackupHistoryCommand } from './history/showBackupHistory';
import { createExportMessagesCommand } from './messages/exportMessages';
import { createMessagesCommands } from './messages/messagesCommands';
import { createShowMessagesCommand } from './messages/showMessages';
import type { CommandTable, RowCommand } from './options/command';
import { createChangeStreamsCommand, createPlanChangeCommand, createStreamChangePlanner } from './plan/changeStreams';
import { ConfigurationPrompts } from './plan/configurationPrompts';
import { FileRequests } from './plan/fileRequests';
import { createPlanCommands } from './plan/planCommands';
import { createRestoreConfigurationCommand } from './plan/restoreConfiguration';
import { createAcceptResetCommand } from './recovery/acceptReset';
import { createAssessRecoveryCommand } from './recovery/assessRecovery';
import { createCleanUpRestoreCommand } from './recovery/cleanUpRestore';
import { createShowRecoveryMapCommand } from './recovery/map/showRecoveryMap';
import { createOpenRunbookCommand } from './recovery/openRunbook';
import { PeerRemovalPrompts } from './recovery/peerRemovalPrompts';
import { createRecoveryRowCommands } from './recovery/recoveryRowCommands';
import { createRemovePeerCommand } from './recovery/removePeer';
import { createScaleReplicasCommand, createStepDownCommand } from './recovery/replicaCommands';
import { SystemContexts } from './recovery/systemContexts';
import { createExportTgzCommand, createExtractToStoreCommand } from './restore/extractCommands';
import { createRepairCommand, createRestoreStreamCommand } from './restore/restoreCommands';
import { createRestoreLostStreamsCommand } from './restore/restoreLostStreams';
import { RestorePrompts } from './restore/restorePrompts';
import { ReviewScreen } from './restore/review/reviewScreen';
import { RollbackPrompts } from './rollBack/rollbackPrompts';
import { createRollBackStreamCommand } from './rollBack/rollBackStream';
import { createSalvageStoreCommand } from './salvage/salvageStore';
import { createScheduleBackupsCommand } from './schedules/scheduleBackups';
import { createCopyAllBackupsCommand } from './sets/copyAllBackups';
import { createCopyBackupCommand } from './sets/copyBackup';
import { createDeleteBackupCommand } from './sets/deleteBackup';
import { createForgetMessagesCommand } from './sets/forgetMessages';
import { createPruneBackupsCommand } from './sets/pruneBackups';
import { createRenameBackupCommand } from './sets/renameBackup';
import { createStorageCommands } from './storage/storageCommands';
import { createRunDrillCommand } from './verify/runDrill';
import { createVerifyBackupCommand } from './verify/verifyBackup';
import { createCancelCommand, createRefreshCommand, createShowLogCommand } from './windowCommands';

/**
 * Creates all commands: those that accept an options object, and those that are available only on rows and documents.
 */
export function createCommands(
  services: Services,
  resolveOperation: RowCommand,
): {
  table: CommandTable;
  rows: Readonly<Record<RowCommandName, RowCommand>>;
} {
  const { log, notifier, requests, runner, transfers, configurations, plans, drafts, guard } = services;
  const connection = new ContextConnectionPrompts(services);
  const writePrompts = new WritePrompts(guard);
  const contextPrompts = new ContextPrompts(services.access, connection);
  const editor = new ContextEditor(services.contexts);
  const contextCommandServices = { contexts: services.contexts, editor, prompts: contextPrompts, connection, notifier };
  const backupPrompts = new BackupPrompts(transfers, contextPrompts, notifier, services.backupSets);
  const matchPrompts = new ContextMatchPrompts(services, contextPrompts);
  const folderPrompts = new FolderPrompts(services, contextPrompts, matchPrompts);
  const targetPrompts = new TargetPrompts(services, contextPrompts, folderPrompts);
  const fileRequests = new FileRequests(services, targetPrompts, matchPrompts);
  const configurationPrompts = new ConfigurationPrompts(
    services,
    fileRequests,
    writePrompts,
    (permit, backup): Promise<boolean> => restorePrompts.mergeSafetyBackup(permit, backup),
  );
  const configurationBackups = new ConfigurationBackupPrompts(
    services,
    backupPrompts,
    folderPrompts,
    configurationPrompts,
  );
  const comparisonPrompts = new ComparisonPrompts(services, fileRequests);
  const { backupSets, keys } = services;
  const review = new ReviewScreen(
    transfers,
    backupSets,
    contextPrompts,
    keys,
    notifier,
    services.comparisons,
    requests,
  );
  const restorePrompts: RestorePrompts = new RestorePrompts(
    services,
    contextPrompts,
    review,
    configurationPrompts,
    writePrompts,
  );
  const copyPrompts = new CopyPrompts(services, contextPrompts, writePrompts, restorePrompts);
  const promotionPrompts = new PromotionPrompts(
    services.promotions,
    contextPrompts,
    writePrompts,
    { backups: backupPrompts, copies: copyPrompts, configurations: configurationPrompts },
    notifier,
  );
  const systemContexts = new SystemContexts(services, contextPrompts);
  const consumerRestores = new ConsumerRestores(services);
  const consumerPrompts = new ConsumerPrompts(services, consumerRestores, contextPrompts, writePrompts);
  const peerRemovalPrompts = new PeerRemovalPrompts(
    services,
    contextPrompts,
    systemContexts,
    writePrompts,
    restorePrompts,
    consumerPrompts,
  );
  const bucketCommands = createBucketCommands(services, contextPrompts, writePrompts);
  const table: CommandTable = {
    ...bucketCommands.table,
    addContext: createAddContextCommand(contextCommandServices),
    editContext: createEditContextCommand(contextCommandServices),
    removeContext: createRemoveContextCommand(editor, contextPrompts),
    selectContext: createSelectContextCommand(editor, contextPrompts),
    testContext: createTestContextCommand(services.connections, connection, contextPrompts),
    backupStream: createBackupStreamCommand(transfers, backupPrompts),
    backupAccount: createBackupAccountCommand(transfers, backupPrompts),
    scheduleBackups: createScheduleBackupsCommand(services, contextPrompts, backupPrompts),
    backupConfiguration: createBackupConfigurationCommand(configurations, configurationBackups),
    restoreConfiguration: createRestoreConfigurationCommand(services, configurationPrompts),
    compareWithLive: createCompareWithLiveCommand(services.comparisons, comparisonPrompts),
    compareBackups: createCompareBackupsCommand(services.comparisons, comparisonPrompts),
    changeStreams: createChangeStreamsCommand(services, contextPrompts),
    repair: createRepairCommand(services, createRestoreLostStreamsCommand(services, contextPrompts, restorePrompts)),
    restoreStream: createRestoreStreamCommand(services, restorePrompts),
    restoreConsumers: createRestoreConsumersCommand(guard, consumerRestores, consumerPrompts),
    rollBackStream: createRollBackStreamCommand(services, new RollbackPrompts(services, contextPrompts, writePrompts)),
    copyStream: createCopyStreamCommand(services, copyPrompts),
    openRunbook: createOpenRunbookCommand(services.runbooks, contextPrompts),
    cleanUpRestore: createCleanUpRestoreCommand(services, {
      contexts: contextPrompts,
      writes: writePrompts,
      notifier,
    }),
    promoteMirror: createPromoteMirrorCommand(services, promotionPrompts),
    acceptReset: createAcceptResetCommand(services, contextPrompts),
    assessRecovery: createAssessRecoveryCommand(services.recoveries, contextPrompts),
    removePeer: createRemovePeerCommand(services, peerRemovalPrompts),
    stepDown: createStepDownCommand(services, {
      contexts: contextPrompts,
      systems: systemContexts,
      writes: writePrompts,
      notifier,
    }),
    scaleReplicas: createScaleReplicasCommand(services, {
      contexts: contextPrompts,
      plans: configurationPrompts,
      notifier,
    }),
    exportTgz: createExportTgzCommand(services),
    extractToStore: createExtractToStoreCommand(services),
    copyBackup: createCopyBackupCommand(services),
    deleteBackup: createDeleteBackupCommand(services),
    pruneBackups: createPruneBackupsCommand(services),
    renameBackup: createRenameBackupCommand(services),
    verifyBackup: createVerifyBackupCommand(services),
    runDrill: createRunDrillCommand(services),
    salvageStore: createSalvageStoreCommand(services, backupPrompts),
    cancel: createCancelCommand(runner),
    openBackupFolder: createOpenBackupFolderCommand(services.backupSets),
    refresh: createRefreshCommand(requests),
    showConfiguration: createShowConfigurationCommand(services.access, contextPrompts),
    showInformation: createShowInformationCommand(services.access, contextPrompts),
    ...createDeleteCommands(services, guard, services.messages, {
      contexts: contextPrompts,
      deletes: new DeletePrompts(services, writePrompts, notifier),
    }),
    showLog: createShowLogCommand(log),
    showMessages: createShowMessagesCommand(services, contextPrompts),
  };
  const retry: RowCommand = async (selection) => void (await table.refresh.prompt(selection));
  const rows: Record<RowCommandName, RowCommand> = {
    ...bucketCommands.rows,
    ...createBackupRowCommands(services),
    ...createPlanCommands(plans, configurationPrompts),
    ...createMessagesCommands(services.messages),
    exportMessages: createExportMessagesCommand(services),
    copyAllBackups: createCopyAllBackupsCommand(services),
    forgetMessages: createForgetMessagesCommand(services),
    ...createRecoveryRowCommands(services, systemContexts),
    ...createStorageCommands(services),
    restoreLostStreams: createRestoreLostStreamsCommand(services, contextPrompts, restorePrompts),
    showBackupHistory: createShowBackupHistoryCommand(services),
    showRecoveryMap: createShowRecoveryMapCommand(services, contextPrompts),
    applyComparison: async () => {
      const { activeDiff } = services.comparisons;
      if (activeDiff !== undefined) await configurationPrompts.review(activeDiff);
    },
    applyToOtherContext: async (selection) => {
      await configurationPrompts.review(selection, 'promote');
    },
    matchContext: () => matchPrompts.change(),
    excludeConsumer: (selection) => excludeConsumer(services, selection),
    chooseConfigurationFolder: (selection) => folderPrompts.changeFolder(selection),
    backupAccountConfiguration: createBackupAccountConfigurationCommand(backupPrompts),
    planChange: createPlanChangeCommand(drafts, createStreamChangePlanner(configurationPrompts)),
    allowProgram: createAllowProgramCommand(connection, retry),
    connectContext: createConnectContextCommand(connection, retry),
    resolveOperation,
    retry,
  };
  return { table, rows };
}
