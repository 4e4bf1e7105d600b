import { BackupError } from '../../errors';
import type { StreamConfig, StreamInfo } from '../../model';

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

/** Returns a unique placeholder subject for the upload of an archive that ends at `lastSeq`. */
export function createUploadSubject(lastSeq: bigint): string {
  return `${createPlaceholderSubject()}_UPLOAD_${lastSeq}`;
}

/** Returns the sequence of {@link createUploadSubject}, if a stream has only such a subject. */
export function findUploadEnd({ subjects = [] }: StreamConfig): bigint | undefined {
  const digits = hasPlaceholderSubject({ subjects }) ? /^\w+_UPLOAD_(\d+)$/.exec(subjects.join(' '))?.[1] : undefined;
  return digits === undefined ? undefined : BigInt(digits);
}

/** Returns whether a stream is an upload that has never accepted a publisher's message. */
export function isClosedUpload({ config, state }: StreamInfo): boolean {
  const end = findUploadEnd(config);
  return end !== undefined && (state.lastSeq <= end || state.messages === 0 || isWrittenByServer(config));
}

/** Returns whether the server itself adds messages to a stream, for schedules or as delete markers. */
export function isWrittenByServer(config: StreamConfig): boolean {
  return config['allow_msg_schedules'] === true || Number(config['subject_delete_marker_ttl'] ?? 0) > 0;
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
  const hint = 'Wait for that operation, or roll it back.';
  const text =
    `Stream ${stream} does not have its real subjects, because a replace or delete is in progress or was interrupted. ` +
    `${hint} If no operation is found, set the stream's subjects manually, or restore it again if its subject contains UPLOAD.`;
  return new BackupError('changedMeanwhile', text, {
    hint,
    steps: [{ kind: 'resolve', stream, resolution: 'roll-back' }],
  });
}
