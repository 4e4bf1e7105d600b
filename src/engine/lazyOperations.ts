/**
 * Stand-ins that load the code of an operation when it first runs, because the activation of the extension needs none of
 * them. There are two groups, so that a backup does not load the code for restores.
 */
type Call = (...args: never[]) => Promise<unknown>;

const loadReading = () => import('./readingOperations.js');
const loadLarge = () => import('./largeOperations.js');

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
export const compareBackups = lazy(loadReading, 'compareBackups');
export const compareConfiguration = lazy(loadReading, 'compareConfiguration');
export const planServerRemoval = lazy(loadReading, 'planServerRemoval');
export const runBackupJob = lazy(loadReading, 'runBackupJob');
export const verifyBackup = lazy(loadReading, 'verifyBackup');

export const applyConfiguration = lazy(loadLarge, 'applyConfiguration');
export const awaitReplicas = lazy(loadLarge, 'awaitReplicas');
export const cleanUpRestore = lazy(loadLarge, 'cleanUpRestore');
export const copySet = lazy(loadLarge, 'copySet');
export const copyStandaloneSet = lazy(loadLarge, 'copyStandaloneSet');
export const copyStreams = lazy(loadLarge, 'copyStreams');
export const drill = lazy(loadLarge, 'drill');
export const exportTgz = lazy(loadLarge, 'exportTgz');
export const extractToStore = lazy(loadLarge, 'extractToStore');
export const inspectMirror = lazy(loadLarge, 'inspectMirror');
export const planConfiguration = lazy(loadLarge, 'planConfiguration');
export const planPointInTime = lazy(loadLarge, 'planPointInTime');
export const planResolution = lazy(loadLarge, 'planResolution');
export const planRestore = lazy(loadLarge, 'planRestore');
export const planRestoreFromSources = lazy(loadLarge, 'planRestoreFromSources');
export const planStreamChange = lazy(loadLarge, 'planStreamChange');
export const promoteMirror = lazy(loadLarge, 'promoteMirror');
export const removeFromStreams = lazy(loadLarge, 'removeFromStreams');
export const removePeer = lazy(loadLarge, 'removePeer');
export const resolveOperation = lazy(loadLarge, 'resolveOperation');
export const restore = lazy(loadLarge, 'restore');
export const rollBackToPoint = lazy(loadLarge, 'rollBackToPoint');
export const scaleReplicas = lazy(loadLarge, 'scaleReplicas');
