/** The engine's operations and their types. Front ends import only this file and `helpers.ts`. */
export * from './errors';
export { collectSteps, createRepairStep, type NextStep, type RestoreStep } from './nextStep';
export { findCommandNeeds, type CommandNeeds } from './catalog/queries/findCommandNeeds';
export * from './lazyLoading/operations';
export * from './model';
export * from './progress';
export * from './results/bucketResults';
export * from './results/configurationResults';
export * from './results/consumerResults';
export * from './results/drillResults';
export * from './results/peerResults';
export * from './results/recoveryResults';
export * from './results/repairResults';
export * from './results/runResults';
export { configurationFolderOf } from './backupSet/configuration/configurationFolder';
export type {
  ConfigurationProblem,
  ConfigurationSource,
  SourceConfiguration,
} from './backupSet/configuration/configurationSource';
export { findUndoFolder } from './backupSet/configuration/findUndoFolder';
export { undoFolderOf } from './backupSet/configuration/saveConfigurations';
export { isSetFolderName, parseSetFolderTime } from './backupSet/layout/layout';
export { configurationFileName, contextFolderName } from './backupSet/layout/names';
export { detectSetChanges, type ChangedFile, type SetChanges } from './backupSet/check/detectSetChanges';
export { isPartial } from './backupSet/manifest/isPartial';
export { identifySource, type IdentifiedSource } from './backupSet/manifest/identifySource';
export { manifestName } from './backupSet/layout/layout';
export type { SetEncryption } from './backupSet/manifest/manifest';
export type { ManifestStream } from './backupSet/manifest/manifest';
export type { SetSummary } from './backupSet/manifest/summarizeManifest';
export { removeAbandonedSet } from './backupSet/read/abandonedSets';
export { listConfigurationFiles } from './backupSet/read/configurationFiles';
export { listStreamFiles, type StreamFile } from './backupSet/read/listStreamFiles';
export { findBackups, type FoundBackup } from './backupSet/read/findBackups';
export { inspectSource } from './backupSet/read/inspectSource';
export { outlineSet } from './backupSet/read/outlineSet';
export { readListedStreams } from './backupSet/read/readSet';
export { findNewestSet } from './backupSet/read/listContextSets';
export { backupSetFolderOf, type BackupSource, type SourceStream } from './backupSet/read/source';
export { ConfigurationReader, type FolderConfigurations } from './backupSet/sources/configurationReader';
export { readConfigurations } from './backupSet/sources/readConfigurations';
export { listSavedConsumers, type SavedConsumers } from './backupSet/manifest/savedConsumers';
export { findConsumerBackups, type ConsumerBackup, type KnownBackups } from './catalog/queries/findConsumerBackups';
export { acceptResets } from './catalog/acceptResets';
export type { Catalog } from './catalog/catalog';
export { CatalogReader, readCatalog } from './catalog/catalogReader';
export { hasNoSoundSet, readLocation } from './catalog/readLocation';
export type { Deployment } from './catalog/judgement/deployment';
export { fingerprintLosses } from './catalog/queries/fingerprintLosses';
export { judgeLiveStream, toLiveAccount, type LiveAccount, type LiveReading } from './catalog/liveState';
export {
  findDataLosses,
  findOpenResets,
  hasLostData,
  latestBackupOf,
  listBackupsBeforeResets,
  restorableBackupOf,
} from './catalog/queries/recoveryBackups';
export type { RetentionRule } from './catalog/retention/retentionSlots';
export { readDefaultRestorePoints, selectDefaultRestorePoints } from './catalog/queries/selectDefaultRestorePoints';
export type { Gap } from './catalog/logs/gapLog';
export { assessSet, describeThawing, type SetHealth } from './catalog/setHealth';
export { readSetDrills, type SetDrills } from './catalog/readSetDrills';
export { describeChange } from './config/fields/describeField';
export { diffConfigurations } from './config/fields/differences';
export { parseDuration, parseSize } from './config/fields/parseFieldQuantity';
export { findEntityNameProblem } from './config/names/entityName';
export { originStreamNamesOf, relatedStreamName } from './config/names/origins';
export { canonicalConsumerConfig, canonicalStreamConfig } from './config/text/canonicalJson';
export { detectConfigurationKind } from './config/text/detectConfigurationKind';
export { firstUnacknowledgedSequence, isAheadOfStream } from './config/fields/consumerSettings';
export { isServerOwnedConsumer, isUsersDurableConsumer } from './config/names/serverOwned';
export { hasNoConsumers } from './jobs/server/hasNoConsumers';
export { findMissingUrlWarning } from './contexts/contextFile';
export { looksLikeConfiguration } from './config/text/looksLikeConfiguration';
export { withStreamName } from './config/text/streamFieldEdits';
export { findQuantityAt } from './config/text/findQuantityAt';
export { listQuantities, type WrittenQuantity } from './config/text/listQuantities';
export {
  findEffectiveChanges,
  formatToMatch,
  newestServerDefaults,
  type ServerDefaults,
} from './config/verdict/formatToMatch';
export { checkContextFile } from './contexts/checkContextFile';
export { emptyContextFile, type ContextFile } from './contexts/contextFile';
export { findContextNameProblem } from './contexts/contextName';
export { listCredentialCommands } from './contexts/listCredentialCommands';
export { configRoot } from './contexts/configRoot';
export { ContextStore, readContextFile, type ContextEntry } from './contexts/contextStore';
export { registerContextSecrets } from './contexts/registerContextSecrets';
export { resolveContext } from './contexts/resolveContext';
export { formatProxyForDisplay } from './contexts/socksProxy';
export { formatUrlForDisplay } from './contexts/serverAddresses';
export type { BackupRequest } from './jobs/backup/backupRequest';
export { BucketClient } from './jobs/entries/bucketClient';
export type * from './jobs/entries/bucketRequests';
export { mergeRevisions, type KnownRevision } from './jobs/entries/mergeRevisions';
export {
  assessEntryRestore,
  describePlannedEntries,
  isEntryWrite,
  predictEntryRestore,
} from './jobs/entries/assessEntryRestore';
export { suggestEarlierBackup } from './jobs/entries/suggestEarlierBackup';
export { findBucketByName } from './jobs/entries/findBucketArchive';
export type { BackupConfigurationRequest } from './jobs/configuration/backupConfiguration';
export type { BackupComparison, CompareBackupsRequest } from './jobs/configuration/compare/compareBackups';
export type { CompareConfigurationRequest, LiveComparison } from './jobs/configuration/compare/compareLive';
export type { NamedConfiguration } from './jobs/configuration/compare/comparison';
export { readServerDefaults } from './jobs/configuration/compare/readServerDefaults';
export type { RestoreOverrides } from './config/fields/overrides';
export {
  createsEmptyStream,
  withUpdateStreams,
  type ConfigurationPlan,
  type ApplyRequest,
  type ConfigurationRequest,
  type PlannedConfiguration,
  type PlanSource,
} from './jobs/configuration/plan/plan';
export type { StreamChangeRequest } from './jobs/configuration/plan/planStreamChange';
export { expandStreamSelection } from './jobs/configuration/read/expandStreamSelection';
export type { CopyStreamsRequest } from './jobs/restore/copyStreams';
export { consumeTemporaryBackup, temporaryBackupOptions } from './jobs/restore/temporaryBackup';
export { planRemoval, type RemovalPlan } from './jobs/delete/planRemoval';
export type { Removal, RemoveRequest } from './jobs/delete/removeFromStreams';
export type { DrillRequest } from './jobs/drill/drillRequest';
export { formatDrillReport } from './jobs/drill/formatDrillReport';
export {
  assessConsumerRestore,
  describeConsumerMove,
  describeOtherPosition,
} from './jobs/restore/consumers/assessConsumerRestore';
export { assessDrill } from './jobs/drill/assessDrill';
export type { ExportTgzRequest, ExtractToStoreRequest } from './jobs/restore/extract/extractRequest';
export type * from './jobs/unattended/history/backupHistory';
export { HistoryReader, type HistoryLocation, type HistoryRequest } from './jobs/unattended/history/historyReader';
export { BackupMessageReader, type BackedUpStream } from './jobs/messages/backupMessageReader';
export { readLiveMessages } from './jobs/messages/liveMessages';
export { dismissOperation } from './jobs/recovery/interrupted/dismissOperation';
export type { ResolutionPlan } from './jobs/recovery/interrupted/planResolution';
export { resolutionsOf, type Resolution } from './jobs/journal/resolutionsOf';
export { findOperations, type UnfinishedOperation } from './jobs/journal/findOperations';
export { describeOperation } from './jobs/journal/operationWarnings';
export type { ResolutionResult } from './jobs/recovery/interrupted/resolveOperation';
export { listOtherContextsAtRisk } from './jobs/recovery/peers/listOtherContextsAtRisk';
export { planStreamRemoval, type StreamRemoval } from './jobs/recovery/peers/planStreamRemoval';
export { readServerAccounts } from './jobs/recovery/peers/readServerAccounts';
export { removeServer } from './jobs/recovery/peers/removeServer';
export { stepDown, type StepDownRequest } from './jobs/recovery/peers/stepDown';
export type { PointInTimePlan } from './jobs/restore/planPointInTime';
export { assertCanRollBack } from './jobs/restore/assertCanRollBack';
export type { RollBackRequest, RollBackResult } from './jobs/restore/rollBackToPoint';
export type { MirrorOnServer } from './jobs/recovery/promote/inspectMirror';
export {
  assertPromotionPlanHolds,
  decidePromotion,
  listPromotedNameChoices,
  type MirrorPromotionOptions,
} from './jobs/recovery/promote/promotion';
export { describeRestoreLeftover } from './jobs/recovery/restoreLeftovers';
export { buildFailbackSteps, buildPromotionSteps } from './jobs/recovery/promotionSteps';
export type { RecoveryRequest } from './jobs/recovery/recoveryRequest';
export { buildOfflineSteps } from './jobs/recovery/runbook/offlineSteps';
export { toNextSteps } from './jobs/recovery/runbook/toNextSteps';
export { buildRunbook, type Runbook } from './jobs/recovery/runbook/runbook';
export { unknownServersPlaceholder } from './jobs/recovery/runbook/serverSteps';
export type { RunbookCommand, RunbookPhase, RunbookStep, RunbookTarget } from './jobs/recovery/runbook/step';
export { describeReset } from './jobs/recovery/describeResetBackups';
export { simulateServerLoss } from './jobs/recovery/simulateServerLoss';
export { exitCodes, reportError, reportReadError, type RunReport, type RunStatus } from './jobs/run/report';
export { needsAttention, sortBySeverity, type Finding, type Judgement } from './jobs/run/assessment';
export { assessBackup, isCompleteBackup } from './jobs/backup/assessBackup';
export { assessRisks, listStreamsNeedingAction, riskOf } from './jobs/recovery/assessRisks';
export { describePlannedChanges, assessApply, assessExport } from './jobs/configuration/assessConfiguration';
export * from './jobs/recovery/assessChanges';
export { serverLabelOf } from './jobs/recovery/peerStates';
export { assessDrift } from './jobs/configuration/assessDrift';
export { describePruneExtent, describePrunePlan, assessPrune, reportPrunePlan } from './jobs/sets/prune/assessPrune';
export {
  describeExpiredMessages,
  describeRestorePlan,
  assessRestore,
  findOriginal,
  statusOfRestorePlan,
  stepsOfRestorePlan,
} from './jobs/restore/assessRestore';
export { findDamage } from './jobs/sets/verify/isInconclusive';
export { assessVerification } from './jobs/sets/verify/assessVerification';
export { describeSkippedEmptyStream, isUnusedStream } from './jobs/server/emptyStreams';
export { needsConfirmation } from './jobs/restore/plan/restorePlan';
export { mergeRestorePlans } from './jobs/restore/plan/mergeRestorePlans';
export {
  createRejectedStream,
  discardRestorePlan,
  type PlannedStream,
  type RestorePlan,
  type RestoreRequest,
} from './jobs/restore/plan/restorePlan';
export { parseMessageFilter } from './jobs/restore/rewrite/parseMessageFilter';
export { autoNextSequence, parseNextSequence, parseNextSequenceOption } from './jobs/restore/rewrite/nextSequence';
export { describeClientRestart } from './jobs/server/clientRestart';
export { runOperation, type OperationContext } from './jobs/run/operationContext';
export { deploymentOf, describeKnownServer, identifyServer } from './jobs/server/knownServer';
export { reportUnmatchedSelection } from './jobs/run/reportUnmatchedSelection';
export { computeNextBackup, minRetryDelayMs, type BackupSchedule } from './jobs/unattended/schedule/nextBackup';
export { ScheduledBackup, type ScheduledReport } from './jobs/unattended/schedule/scheduledBackup';
export { canHaveTimeOfDay, isTimeOfDay } from './jobs/unattended/schedule/timeOfDay';
export { assertSetDeletable, assessSetDeletion, type SetDeletionImpact } from './jobs/sets/prune/assessSetDeletion';
export { deleteSet } from './jobs/sets/prune/assessSetDeletion';
export { resolveRenameTarget, findSetNameProblem } from './jobs/sets/findSetNameProblem';
export { createPrunePlan, planPruning, type PruneRequest } from './jobs/sets/prune/planPruning';
export { pruneSets } from './jobs/sets/prune/pruneSets';
export { removeLeftovers } from './jobs/sets/removeLeftovers';
export type { BackupStatus } from './jobs/unattended/status/backupStatus';
export { checkStatus } from './jobs/unattended/status/checkStatus';
export {
  listBackups,
  type BackupListing,
  type ListedRestorePoint,
  type ListedSet,
} from './jobs/unattended/status/listBackups';
export { compareNames, JetStreamApi, type FirstStreamPage } from './nats/api/jetstreamApi';
export {
  mayBeRestoreLeftover,
  findGroupReplicaProblem,
  findStreamReplicaProblem,
  unavailableStreamProblem,
  type ReplicaProblem,
  type ReplicaProblemKind,
} from './nats/cluster/replicaProblem';
export { subscribeToStreamAdvisories } from './nats/api/streamAdvisories';
export { connectServer } from './nats/connection/connect';
export { readOnlyContextError } from './nats/connection/readOnly';
export type { ConnectionStatus, ServerConnection } from './nats/connection/serverConnection';
export { type MessagePage, type MessageQuery, type StoredMessage } from './results/messageResults';
export { stoppedConfirmationText, detectFolderUsage } from './serverStore/assertServerStopped';
export { findStore, type ServerStore } from './serverStore/findStore';
export { type Keyring } from './encryption/keyring';
export { parseIdentities, parseRecipients } from './encryption/parseKeys';
export { readIdentityFile, readRecipientsFile } from './encryption/readKeyFile';
export { generateKey, proveKey, recipientsOf } from './jobs/safety/keys';
export type { S3Credentials, S3Settings, StorageAccess } from './storage/s3Settings';
export { testLocation, type LocationTestResult } from './jobs/sets/testLocation';
export { configureStorage, storageOf } from './storage/storageOf';
export type { Runtime } from './transfer/threads/workerPool';
export { WorkerThreads } from './transfer/threads/workerThreads';

export { openBackup, type OpenedBackup } from './jobs/source/openBackup';
export type { AssessedBackup, SetReader } from './catalog/setReader';
export type { PlanRequest } from './jobs/restore/plan/planRestore';

export { suggestAsOf } from './backupSet/read/listContextSets';
export { assessSalvage } from './jobs/recovery/salvage/assessSalvage';
export type { SalvageRequest } from './jobs/recovery/salvage/salvageRequest';
export type { SalvagedStream, SalvageFindings, SalvageResult } from './results/salvageResults';
export {
  countChangedConsumers,
  mayDeleteMessages,
  type ConsumerRestorePlan,
  type ConsumerRestoreRequest,
} from './jobs/restore/consumers/consumerRestorePlan';
export { findSetBeforeLoss } from './jobs/repairPlan/findSetBeforeLoss';
export { isOvertaken } from './jobs/repairPlan/isOvertaken';
export { listRepairOffers } from './jobs/repairPlan/listOffers';
export { assessRepair } from './jobs/recovery/repair/assessRepair';
export type { RepairProposal, RepairRequest } from './jobs/recovery/repair/repair';
export { assessRestorePlan } from './jobs/restore/assessRestorePlan';
export { planRepair } from './jobs/repairPlan/planRepair';
export { describeMerge } from './jobs/restore/plan/merge/describeMerge';
export { assessRemoval } from './jobs/delete/assessRemoval';
export { assessExtraction } from './jobs/restore/extract/assessExtraction';
export { selectNextBatch } from './config/names/origins';
export type { AnnotatedPlan } from './jobs/restore/planSelectedStreams';
export { identifyDeployment } from './jobs/server/knownServer';
export { readLiveAccount } from './jobs/server/knownServer';
export { createKeyFile } from './jobs/safety/keys';
export { formatConfiguration } from './config/text/canonicalJson';
export { findFieldDrift } from './config/verdict/formatToMatch';
export { acceptReportedResets } from './catalog/acceptResets';
export { deleteSets } from './jobs/sets/prune/assessSetDeletion';
