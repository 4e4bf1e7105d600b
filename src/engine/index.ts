/** The engine's only entry point. */
export * from './results/configurationResults';
export * from './errors';
export * from './model';
export * from './results/peerResults';
export * from './progress';
export { redact, redactName, rememberSecrets } from './redact';
export * from './results/recoveryResults';
export * from './results/runResults';
export { removeAbandoned } from './backupSet/read/abandonedSets';
export { configurationFilesIn } from './backupSet/read/configurationFiles';
export { configurationFolderOf } from './backupSet/configuration/configurationFolder';
export { ConfigurationReader, type FolderContent } from './backupSet/sources/configurationReader';
export type {
  ConfigurationProblem,
  ConfigurationSource,
  SourceConfiguration,
} from './backupSet/configuration/configurationSource';
export { filesOfStream, type StreamFile, type StreamFileKind } from './backupSet/read/filesOfStream';
export { findBackups, type FoundBackup } from './backupSet/read/findBackups';
export { outlineSet } from './backupSet/read/outlineSet';
export { readListedStreams } from './backupSet/read/readSet';
export { newestSetOf } from './backupSet/read/setsOfContext';
export { SetSummaryCache } from './backupSet/read/setSummaryCache';
export { inspectSource } from './backupSet/read/inspectSource';
export { changesOfSet, type ChangedFile, type SetChanges } from './backupSet/manifest/changesOfSet';
export { knownSource, type KnownSource } from './backupSet/manifest/knownSource';
export type { Manifest, ManifestStream } from './backupSet/manifest/manifest';
export { removeSet } from './backupSet/write/removeSet';
export { isSetFolderName } from './backupSet/layout/layout';
export { undoFolderOf } from './backupSet/configuration/saveConfigurations';
export { findUndoFolder } from './backupSet/configuration/findUndoFolder';
export { configurationFileName, contextFolderName } from './backupSet/layout/names';
export { readConfigurations } from './backupSet/sources/readConfigurations';
export { setFolderOf, type BackupSource, type SourceStream } from './backupSet/read/source';
export type { SetSummary } from './backupSet/manifest/summarize';
export { acceptResets } from './catalog/acceptResets';
export type { Catalog } from './catalog/catalog';
export { CatalogReader } from './catalog/catalogReader';
export { applyLiveState, findOpenResets, latestOf } from './catalog/liveState';
export type { RetentionRule } from './catalog/retentionSlots';
export { assessSet, type SetHealth } from './catalog/setHealth';
export { describeLosses } from './jobs/backup/describeLosses';
export { checkContextFile } from './contexts/checkContextFile';
export { emptyContextFile, type ContextFile } from './contexts/contextFile';
export { contextNameProblem } from './contexts/contextName';
export { contextPrograms } from './contexts/contextPrograms';
export { ContextStore, type ContextEntry } from './contexts/contextStore';
export { publicUrl } from './contexts/serverAddresses';
export { resolveContext, type ResolveOptions } from './contexts/resolveContext';
export { canonicalConsumerConfig, canonicalStreamConfig } from './config/text/canonicalJson';
export { describeChange } from './config/fields/describeField';
export { differencesOf } from './config/fields/differences';
export { entityNameProblem } from './config/names/entityName';
export { relatedStreamName } from './config/names/feeds';
export { changesBetween, formatToMatch, newestServer, type ServerDefaults } from './config/verdict/formatToMatch';
export { kindOfText } from './config/text/kindOfText';
export { quantityAt, type QuantityAt } from './config/text/quantityAt';
export { applyConfiguration } from './jobs/configuration/apply';
export { backup } from './jobs/backup/backup';
export { backupAccounts } from './jobs/backup/backupAccounts';
export { isPartial } from './backupSet/manifest/isPartial';
export { describeComparison } from './jobs/backup/describeComparison';
export { backupConfiguration, type BackupConfigurationRequest } from './jobs/configuration/backupConfiguration';
export {
  withUpdates,
  type ConfigurationPlan,
  type ApplyRequest,
  type ConfigurationRequest,
  type PlannedConfiguration,
  type PlanSource,
} from './jobs/configuration/plan/plan';
export type { RestoreOverrides } from './jobs/configuration/plan/overrides';
export { planConfiguration } from './jobs/configuration/plan/planSource';
export { assertSameAsPlanned, describeKnownServer, type KnownServer } from './jobs/run/knownServer';
export { describeLeftBehind } from './jobs/restore/upload/cleanUpFailedRestore';
export { exportTgz } from './jobs/extract/exportTgz';
export type { ExportTgzRequest, ExtractToStoreRequest } from './jobs/extract/extractRequest';
export { extractToStore } from './jobs/extract/extractToStore';
export { v2NotExtractableReason } from './jobs/extract/storedForm';
export { planRestore } from './jobs/restore/plan/planRestore';
export { planStreamChange, type StreamChangeRequest } from './jobs/configuration/plan/planStreamChange';
export { readConfigurationSource, type ConfigurationSourceRequest } from './jobs/configuration/read/readSource';
export { assessRecovery } from './jobs/recovery/assessRecovery';
export type { RecoveryRequest } from './jobs/recovery/recoveryRequest';
export { offlineSteps } from './jobs/recovery/runbook/offlineSteps';
export { runbookOf, type Runbook } from './jobs/recovery/runbook/runbook';
export type { RunbookCommand, RunbookPhase, RunbookStep, RunbookTarget } from './jobs/recovery/runbook/step';
export { cleanUpRestore, type CleanUpRestoreRequest } from './jobs/recovery/cleanUpRestore';
export { describeLeftByRestore } from './jobs/recovery/leftByRestores';
export { failBackSteps, mirrorInReport, promotionSteps } from './jobs/recovery/promotionSteps';
export { extentOf } from './jobs/recovery/seenStreams';
export { withoutServers } from './jobs/recovery/withoutServers';
export { inspectMirror, type MirrorOnServer, type MirrorRequest } from './jobs/promote/inspectMirror';
export { promoteInPlace } from './jobs/promote/promoteInPlace';
export {
  assertStillLost,
  decidePromotion,
  promotedNameChoices,
  type Promotion,
  type MirrorPromotionOptions,
} from './jobs/promote/promotion';
export { awaitReplicas } from './jobs/peers/awaitReplicas';
export { planServerRemoval } from './jobs/peers/planServerRemoval';
export { planStreamRemoval, type StreamRemoval } from './jobs/peers/planStreamRemoval';
export { removePeer } from './jobs/peers/removePeer';
export { removeServer } from './jobs/peers/removeServer';
export { readServerAccounts } from './jobs/peers/readServerAccounts';
export { stepDown, type StepDownRequest } from './jobs/peers/stepDown';
export type { ReplaceRequest } from './jobs/replace/replaceStream';
export { restore } from './jobs/restore/restore';
export type { PlannedStream, RestorePlan, RestoreRequest } from './jobs/restore/plan/restorePlan';
export { copySet, type CopySetRequest } from './jobs/sets/copySet';
export { deleteSet } from './jobs/sets/deleteSet';
export { assertSetNotInUse, assessSetDeletion, type SetDeletionImpact } from './jobs/sets/assessSetDeletion';
export { renamedSet, setNameProblem } from './jobs/sets/nameOfSet';
export { planPruning, type PruneRequest } from './jobs/sets/planPruning';
export { pruneSets, type PruneSetsRequest } from './jobs/sets/pruneSets';
export { exitCodes, reportError, type RunReport, type RunStatus } from './jobs/report/report';
export { reportBackup } from './jobs/report/reportBackup';
export { reportDrift } from './jobs/report/reportDrift';
export { reportVerification } from './jobs/report/reportVerification';
export { forwardRunEvents } from './jobs/run/forwardRunEvents';
export { minRetryDelayMs, type BackupSchedule } from './jobs/schedule/nextBackup';
export { canHaveTimeOfDay, isTimeOfDay } from './jobs/schedule/timeOfDay';
export { ScheduledBackup, type ScheduledReport } from './jobs/schedule/scheduledBackup';
export { verifyBackup } from './jobs/verify/verify';
export {
  compareBackups,
  type BackupComparison,
  type CompareBackupsRequest,
} from './jobs/configuration/compare/compareBackups';
export {
  compareConfiguration,
  type CompareConfigurationRequest,
  type LiveComparison,
} from './jobs/configuration/compare/compareLive';
export type { ComparedPair, NamedConfiguration } from './jobs/configuration/compare/comparison';
export { readServerDefaults } from './jobs/configuration/compare/readServerDefaults';
export { connectServer } from './nats/connection/connect';
export { compareNames, JetStreamApi, type FirstStreamPage } from './nats/api/jetstreamApi';
export {
  mayBeLeftByRestore,
  findGroupReplicaProblem,
  findStreamReplicaProblem,
  unavailableStreamProblem,
  type ReplicaProblem,
  type ReplicaProblemKind,
} from './nats/api/replicaProblem';
export { subscribeToStreamAdvisories } from './nats/api/streamAdvisories';
export { readOnlyContext } from './nats/connection/readOnly';
export type { ConnectionStatus, ServerConnection, ServerFacts } from './nats/connection/serverConnection';
export { mostShownOfBody, type MessagePage, type MessageQuery, type StoredMessage } from './results/messageResults';
export { BackupMessages, type BackedUpStream } from './jobs/messages/backupMessages';
export { isServerTime } from './util/serverTime';
export { isSubjectFilter } from './util/subjectFilter';
export { readLiveMessages } from './jobs/messages/liveMessages';
export { removeFromStreams, type Removal, type RemoveRequest } from './jobs/delete/removeFromStreams';
export { dismissOperation } from './jobs/operations/dismissOperation';
export { planRemoval, type RemovalPlan } from './jobs/delete/planRemoval';
export { findOperations, type UnfinishedOperation } from './jobs/operations/record/findOperations';
export { describeOperation } from './jobs/operations/record/operationWarnings';
export { planResolution, resolutionsOf, type Resolution, type ResolutionPlan } from './jobs/operations/planResolution';
export { resolveOperation, type ResolutionResult } from './jobs/operations/resolveOperation';
export { isInside } from './util/isInside';
export { fileStamp } from './disk/fileStamp';
export { createPrivateFolder } from './disk/privateFile';
export { replaceFile } from './disk/replaceFile';
export { findStore, type ServerStore } from './serverStore/findStore';
export { stoppedWord, findFolderUsers } from './serverStore/assertStopped';
export { prepareThread } from './transfer/threads/spareThread';
export { onAbort } from './util/abort';
export { countOf } from './util/countOf';
export { groupBy } from './util/groupBy';
export { groupDigits } from './util/groupDigits';
export { formatBytes } from './util/formatBytes';
export { formatDuration } from './util/formatDuration';
export { JsoncSyntaxError, parseJsonc } from './util/json/jsonc';
export { checkStreamNames } from './util/existingName';
export { inParallel } from './util/inParallel';
export { isObject } from './util/isObject';
export { joinNames } from './util/joinNames';
export { parseJson, stringifyJson } from './util/json/losslessJson';
export { redactedJson } from './util/json/redactedJson';
export { RepeatedNameError } from './util/json/repeatedName';
export { CoalescingRunner } from './util/coalescingRunner';
export { mapYielding, EventLoopYielder } from './util/eventLoopYielder';
export { escapeInvisible } from './util/escapeInvisible';
export type { BackupRequest } from './jobs/backup/backupRequest';
export type { VerifyRequest } from './jobs/verify/verifyRequest';
