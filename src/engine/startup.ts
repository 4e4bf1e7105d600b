/** The few parts of the engine that the command-line tool needs before it loads the rest. Keep their imports small. */
export { findCacheFolder, findHomeFolder, missingHomeFolder } from './disk/userFolders';
export { WorkerThreads } from './transfer/threads/workerThreads';
export { setUserTerms } from './util/userTerms';
