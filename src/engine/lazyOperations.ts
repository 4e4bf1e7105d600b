/**
 * Stand-ins that load `largeOperations.ts` when one of them first runs. That is about a third of the engine, which
 * neither the activation of the extension nor a backup needs.
 */
import type * as largeOperations from './largeOperations';

type Operations = typeof largeOperations;
type Operation = (...args: unknown[]) => AsyncGenerator<unknown, void>;

function loadOnUse<Name extends keyof Operations>(name: Name): Operations[Name] {
  const operation: Operation = async function* (...args) {
    yield* ((await import('./largeOperations.js'))[name] as Operation)(...args);
  };
  return operation as Operations[Name];
}

export const applyConfiguration = loadOnUse('applyConfiguration');
export const awaitReplicas = loadOnUse('awaitReplicas');
export const cleanUpRestore = loadOnUse('cleanUpRestore');
export const copySet = loadOnUse('copySet');
export const copyStandaloneSet = loadOnUse('copyStandaloneSet');
export const copyStreams = loadOnUse('copyStreams');
export const drill = loadOnUse('drill');
export const exportTgz = loadOnUse('exportTgz');
export const extractToStore = loadOnUse('extractToStore');
export const inspectMirror = loadOnUse('inspectMirror');
export const planConfiguration = loadOnUse('planConfiguration');
export const planPointInTime = loadOnUse('planPointInTime');
export const planResolution = loadOnUse('planResolution');
export const planRestore = loadOnUse('planRestore');
export const planRestoreFromSources = loadOnUse('planRestoreFromSources');
export const planStreamChange = loadOnUse('planStreamChange');
export const promoteMirror = loadOnUse('promoteMirror');
export const removeFromStreams = loadOnUse('removeFromStreams');
export const removePeer = loadOnUse('removePeer');
export const resolveOperation = loadOnUse('resolveOperation');
export const restore = loadOnUse('restore');
export const rollBackToPoint = loadOnUse('rollBackToPoint');
export const scaleReplicas = loadOnUse('scaleReplicas');
