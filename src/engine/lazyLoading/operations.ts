/**
 * Stand-ins that load the code of an operation when it first runs, because the activation of the extension needs none of
 * them. There are two groups, so that a backup does not load the code for restores.
 */
type Call = (...args: never[]) => Promise<unknown>;

const loadReading = () => import('./readingChunk.js');
const loadChanging = () => import('./changingChunk.js');

function lazy<Name extends string, Group extends Record<Name, Call>>(
  load: () => Promise<Group>,
  name: Name,
): Group[Name] {
  const call: Call = async (...args) => await (await load())[name](...args);
  return call as Group[Name];
}

export const assessRecovery = lazy(loadReading, 'assessRecovery');
export const backup = lazy(loadReading, 'backup');
export const backupAccounts = lazy(loadReading, 'backupAccounts');
export const backupConfiguration = lazy(loadReading, 'backupConfiguration');
export const checkEarlierBackup = lazy(loadReading, 'checkEarlierBackup');
export const compareBackups = lazy(loadReading, 'compareBackups');
export const compareConfiguration = lazy(loadReading, 'compareConfiguration');
export const exportMessages = lazy(loadReading, 'exportMessages');
export const planServerRemoval = lazy(loadReading, 'planServerRemoval');
export const previewBackup = lazy(loadReading, 'previewBackup');
export const runBackupJob = lazy(loadReading, 'runBackupJob');
export const verifyBackup = lazy(loadReading, 'verifyBackup');

export const applyConfiguration = lazy(loadChanging, 'applyConfiguration');
export const assertApplyStaysEncrypted = lazy(loadChanging, 'assertApplyStaysEncrypted');
export const assertCanBackUpFirst = lazy(loadChanging, 'assertCanBackUpFirst');
export const assertDeletionPermissions = lazy(loadChanging, 'assertDeletionPermissions');
export const assertRestoreStaysEncrypted = lazy(loadChanging, 'assertRestoreStaysEncrypted');
export const awaitReplicas = lazy(loadChanging, 'awaitReplicas');
export const cleanUpRestore = lazy(loadChanging, 'cleanUpRestore');
export const copySet = lazy(loadChanging, 'copySet');
export const copySets = lazy(loadChanging, 'copySets');
export const copyStandaloneSet = lazy(loadChanging, 'copyStandaloneSet');
export const copyStreams = lazy(loadChanging, 'copyStreams');
export const drill = lazy(loadChanging, 'drill');
export const exportTgz = lazy(loadChanging, 'exportTgz');
export const extractToStore = lazy(loadChanging, 'extractToStore');
export const findUnchangedStreams = lazy(loadChanging, 'findUnchangedStreams');
export const inspectMirror = lazy(loadChanging, 'inspectMirror');
export const planConfiguration = lazy(loadChanging, 'planConfiguration');
export const planConsumerRestore = lazy(loadChanging, 'planConsumerRestore');
export const planPointInTime = lazy(loadChanging, 'planPointInTime');
export const planResolutions = lazy(loadChanging, 'planResolutions');
export const discardResolutionPlans = lazy(loadChanging, 'discardResolutionPlans');
export const planRestore = lazy(loadChanging, 'planRestore');
export const planSelectedStreams = lazy(loadChanging, 'planSelectedStreams');
export const planStreamChange = lazy(loadChanging, 'planStreamChange');
export const promoteMirror = lazy(loadChanging, 'promoteMirror');
export const recountPlan = lazy(loadChanging, 'recountPlan');
export const removeFromStreams = lazy(loadChanging, 'removeFromStreams');
export const removePeer = lazy(loadChanging, 'removePeer');
export const compareWithBackups = lazy(loadChanging, 'compareWithBackups');
export const repair = lazy(loadChanging, 'repair');
export const dismissOperation = lazy(loadChanging, 'dismissOperation');
export const finishInterrupted = lazy(loadChanging, 'finishInterrupted');
export const planUnrecordedRestores = lazy(loadChanging, 'planUnrecordedRestores');
export const reopenStreams = lazy(loadChanging, 'reopenStreams');
export const resolveOperations = lazy(loadChanging, 'resolveOperations');
export const restore = lazy(loadChanging, 'restore');
export const restoreConsumers = lazy(loadChanging, 'restoreConsumers');
export const rollBackToPoint = lazy(loadChanging, 'rollBackToPoint');
export const salvageStore = lazy(loadChanging, 'salvageStore');
export const scaleReplicas = lazy(loadChanging, 'scaleReplicas');
