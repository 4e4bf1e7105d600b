import { BackupError } from '../../errors';

/** Prefix of the placeholder subject. The subject is a single token, so only the patterns `*` and `>` overlap it. */
const pausedSubjectPrefix = '_JETSTREAM_BACKUP_PAUSED_';

/** Returns an unused subject. It replaces the subjects of a stream to stop intake before the stream is deleted. */
export function createPausedSubject(): string {
  return `${pausedSubjectPrefix}${crypto.randomUUID().replaceAll('-', '')}`;
}

/** Returns whether a replace or delete has swapped the stream's subjects. Such a configuration must never be saved. */
export function isPaused({ subjects }: { subjects?: string[] }): boolean {
  return subjects?.some((subject) => subject.startsWith(pausedSubjectPrefix)) === true;
}

/** Returns the error for a stream that cannot be backed up, exported or replaced because it {@link isPaused}. */
export function pausedStreamError(stream: string): BackupError {
  const text =
    `Stream ${stream} does not have its real subjects, because a replace or delete is in progress or was interrupted. ` +
    `Wait for that operation, or run "Resolve Unfinished Operation" in the workspace that started it. ` +
    `If its record is lost, set the stream's subjects manually.`;
  return new BackupError('changedMeanwhile', text);
}
