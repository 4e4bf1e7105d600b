import { BackupError } from '../../errors';

/**
 * Prefix of the placeholder subject that replaces a stream's subjects before the stream is deleted. The placeholder is
 * a single token, so only the patterns `*` and `>` overlap it.
 */
const placeholderSubjectPrefix = '_JETSTREAM_BACKUP_PAUSED_';

/**
 * Returns a unique placeholder subject. Replacing a stream's subjects with it stops the stream from storing newly
 * published messages before it is deleted.
 */
export function createPlaceholderSubject(): string {
  return `${placeholderSubjectPrefix}${crypto.randomUUID().replaceAll('-', '')}`;
}

/**
 * Returns whether a replace or delete operation has replaced the stream's subjects with a placeholder subject. Such a
 * configuration must never be saved.
 */
export function hasPlaceholderSubject({ subjects }: { subjects?: string[] }): boolean {
  return subjects?.some((subject) => subject.startsWith(placeholderSubjectPrefix)) === true;
}

/**
 * Creates the error for a stream that cannot be backed up, exported or replaced because its subjects were replaced with
 * a placeholder subject.
 */
export function createPlaceholderSubjectError(stream: string): BackupError {
  const hint = 'Wait for that operation, or roll it back on the machine that started it.';
  const text =
    `Stream ${stream} does not have its real subjects, because a replace or delete is in progress or was interrupted. ` +
    `${hint} If its record is lost, set the stream's subjects manually.`;
  return new BackupError('changedMeanwhile', text, {
    hint,
    steps: [{ kind: 'resolve', stream, resolution: 'roll-back' }],
  });
}
