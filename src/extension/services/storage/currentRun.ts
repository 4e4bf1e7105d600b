import { AsyncLocalStorage } from 'node:async_hooks';

/** The run that the calling code belongs to, as `StorageAccess.currentRun` returns it. The views belong to none. */
export const currentRun = new AsyncLocalStorage<AbortSignal>();
