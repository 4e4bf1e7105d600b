/** The operations that restore data or plan changes. Only `lazyOperations.ts` imports this file. */
export { applyConfiguration } from './jobs/configuration/apply';
export { planConfiguration } from './jobs/configuration/plan/planSource';
export { planStreamChange } from './jobs/configuration/plan/planStreamChange';
export { copyStreams } from './jobs/copy/copyStreams';
export { removeFromStreams } from './jobs/delete/removeFromStreams';
export { drill } from './jobs/drill/drill';
export { exportTgz } from './jobs/extract/exportTgz';
export { extractToStore } from './jobs/extract/extractToStore';
export { planResolution } from './jobs/operations/planResolution';
export { resolveOperation } from './jobs/operations/resolveOperation';
export { scaleReplicas } from './jobs/peers/scaleReplicas';
export { planPointInTime } from './jobs/pointInTime/planPointInTime';
export { rollBackToPoint } from './jobs/pointInTime/rollBackToPoint';
export { promoteMirror } from './jobs/promote/promoteMirror';
export { planRestore } from './jobs/restore/plan/planRestore';
export { planRestoreFromSources } from './jobs/restore/plan/planRestoreFromSources';
export { restore } from './jobs/restore/restore';
