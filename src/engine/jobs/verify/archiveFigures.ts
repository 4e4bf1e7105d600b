import type { SourceStream } from '../../backupSet/read/source';
import { BackupError } from '../../errors';
import type { ArchiveSummary, StreamState } from '../../model';
import type { StreamFigures } from '../../results';
import type { VerifyTask } from '../../transfer/threads/transferTasks';

/**
 * What has a worker read a stream's archive to its last record. An archive without a configuration beside it names its
 * stream itself.
 *
 * @throws BackupError the stream's own problem
 */
export function verifyTaskOf({ name, folder, archivePath, config, sha256, problem }: SourceStream): VerifyTask {
  if (problem !== undefined) throw problem;
  if (archivePath === undefined) {
    throw new BackupError('notABackup', `${folder} holds no complete backup of a stream.`);
  }
  const anyStream = config === undefined;
  return { kind: 'verify', archivePath, stream: name, anyStream, ...(sha256 === undefined ? {} : { sha256 }) };
}

/** What a restored stream should have: what the archive holds, and the consumers that it lacks. */
export function figuresOf(summary: ArchiveSummary, missingConsumers = 0): StreamFigures {
  return {
    messages: summary.messages,
    bytes: summary.bytes,
    firstSeq: String(summary.firstSeq),
    lastSeq: String(summary.lastSeq),
    consumers: summary.consumers.length + missingConsumers,
  };
}

/** What a server says that a stream has. */
export function figuresOfState(state: StreamState, consumers = state.consumerCount): StreamFigures {
  const { messages, bytes, firstSeq, lastSeq } = state;
  return { messages, bytes, firstSeq: String(firstSeq), lastSeq: String(lastSeq), consumers };
}

export const noFigures: StreamFigures = { messages: 0, bytes: 0, firstSeq: '0', lastSeq: '0', consumers: 0 };
