/**
 * Stand-ins that load the code of an operation when it first runs, because the activation of the extension needs none of
 * them. There are two groups, so that a backup does not load the code for restores.
 */
type Run = (...args: never[]) => AsyncGenerator<unknown, void>;
type Call = (...args: never[]) => Promise<unknown>;

const loadReading = () => import('./readingOperations.js');
const loadLarge = () => import('./largeOperations.js');

function lazyRun<Name extends string, Group extends Record<Name, Run>>(
  load: () => Promise<Group>,
  name: Name,
): Group[Name] {
  const run: Run = async function* (...args) {
    yield* (await load())[name](...args);
  };
  return run as Group[Name];
}

function lazyCall<Name extends string, Group extends Record<Name, Call>>(
  load: () => Promise<Group>,
  name: Name,
): Group[Name] {
  const call: Call = async (...args) => await (await load())[name](...args);
  return call as Group[Name];
}

export const assessRecovery = lazyRun(loadReading, 'assessRecovery');
export const backup = lazyRun(loadReading, 'backup');
export const backupAccounts = lazyRun(loadReading, 'backupAccounts');
export const backupConfiguration = lazyRun(loadReading, 'backupConfiguration');
export const compareBackups = lazyRun(loadReading, 'compareBackups');
export const compareConfiguration = lazyRun(loadReading, 'compareConfiguration');
export const planServerRemoval = lazyCall(loadReading, 'planServerRemoval');
export const runBackupJob = lazyCall(loadReading, 'runBackupJob');
export const verifyBackup = lazyRun(loadReading, 'verifyBackup');

export const applyConfiguration = lazyRun(loadLarge, 'applyConfiguration');
export const awaitReplicas = lazyRun(loadLarge, 'awaitReplicas');
export const cleanUpRestore = lazyRun(loadLarge, 'cleanUpRestore');
export const copySet = lazyRun(loadLarge, 'copySet');
export const copyStandaloneSet = lazyRun(loadLarge, 'copyStandaloneSet');
export const copyStreams = lazyRun(loadLarge, 'copyStreams');
export const drill = lazyRun(loadLarge, 'drill');
export const exportTgz = lazyRun(loadLarge, 'exportTgz');
export const extractToStore = lazyRun(loadLarge, 'extractToStore');
export const inspectMirror = lazyRun(loadLarge, 'inspectMirror');
export const planConfiguration = lazyRun(loadLarge, 'planConfiguration');
export const planPointInTime = lazyRun(loadLarge, 'planPointInTime');
export const planResolution = lazyRun(loadLarge, 'planResolution');
export const planRestore = lazyRun(loadLarge, 'planRestore');
export const planRestoreFromSources = lazyRun(loadLarge, 'planRestoreFromSources');
export const planStreamChange = lazyRun(loadLarge, 'planStreamChange');
export const promoteMirror = lazyRun(loadLarge, 'promoteMirror');
export const removeFromStreams = lazyRun(loadLarge, 'removeFromStreams');
export const removePeer = lazyRun(loadLarge, 'removePeer');
export const resolveOperation = lazyRun(loadLarge, 'resolveOperation');
export const restore = lazyRun(loadLarge, 'restore');
export const rollBackToPoint = lazyRun(loadLarge, 'rollBackToPoint');
export const scaleReplicas = lazyRun(loadLarge, 'scaleReplicas');
