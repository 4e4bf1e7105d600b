/** A restore creates a missing stream on an unused subject first, so that a server loads any files that it has skipped at startup. */
import type { StreamConfig, StreamInfo } from '../model';

const loadingSubjectPrefix = '_JETSTREAM_BACKUP_LOADED_';

/** Returns a unique subject that also identifies the server's process. It is a single token, so only `*` and `>` overlap it. */
export function createLoadingSubject(serverId: string): string {
  return `${loadingSubjectPrefix}${serverId}_${crypto.randomUUID().replaceAll('-', '')}`;
}

/**
 * Returns whether a stream still has the subject of {@link createLoadingSubject}, and therefore lacks its own settings.
 *
 * @param serverId Restricts the check to the subjects for this server process.
 */
export function hasLoadingSubject({ subjects = [] }: StreamConfig, serverId = ''): boolean {
  return subjects.some((subject) => subject.startsWith(loadingSubjectPrefix + serverId));
}

/** Returns whether a stream was created only to load files, and there were none. */
export function isEmptyLoad({ config, state }: StreamInfo): boolean {
  return state.lastSeq === 0n && hasLoadingSubject(config);
}
