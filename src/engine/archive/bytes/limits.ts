import { BackupError } from '../../errors';

const KiB = 1024;
const MiB = 1024 * KiB;

/** Upper limits for values read from an archive. Each is checked before memory is allocated for the value. */
export const limits = {
  /** Maximum uncompressed size of an S2 block in bytes. Matches the limit of the server's reader. */
  s2Block: 4 * MiB,
  /** Maximum uncompressed size of a block in a Snappy stream, in bytes. */
  snappyBlock: 64 * KiB,
  /**
   * Maximum size of a compressed S2 block in bytes: the encoded size of {@link limits.s2Block} incompressible bytes,
   * rounded up.
   */
  s2Compressed: 5 * MiB,
  /** Maximum size of the extended header before a tar entry, in bytes. Servers write fewer than 400 bytes. */
  paxHeader: 64 * KiB,
  /** Maximum size in bytes of a stream's or consumer's `meta.inf`, of `errors.txt` and of `state.json`. */
  metadata: 16 * MiB,
  /** Maximum size in bytes of a consumer's `o.dat` or V2 entry, which grows with the number of pending messages. */
  consumer: 256 * MiB,
  /**
   * Maximum size in bytes of a block's `N.idx`, which grows with its deleted messages, or `N.fss`, which grows with its
   * subjects.
   */
  blockIndex: 64 * MiB,
  /**
   * Maximum size in bytes of an archived file that must be buffered until the files it depends on have been read. Large
   * enough for an `index.db` with a million subjects.
   */
  heldFile: 64 * MiB,
  /** Maximum size of a record in a message block, in bytes. Matches the server's limit. */
  record: 32 * MiB,
  /**
   * Maximum number of sequences missing between the messages of one block. Servers skip up to 65,536 sequences within a
   * block; larger gaps occur only after a purge by sequence. At this limit, server 2.14.9 needs eight seconds and 0.5
   * GiB of memory for the block.
   */
  missingInBlock: 64 * MiB,
  /**
   * Maximum size of a message in a V2 archive, in bytes. It exceeds the record limit, which does not apply to messages
   * from memory streams. The verifier does not buffer the message.
   */
  message: 1024 * MiB,
  /** Maximum length of a V2 entry name in bytes. Matches the server's limit. */
  entryName: 1 * MiB,
  /** Maximum length of a subject in `index.db`, in bytes. */
  subject: 64 * KiB,
  /** Maximum number of consumers per stream. */
  consumers: 1_000_000,
  /** Maximum total size of the serialized consumer configurations of a stream, in bytes. */
  configurations: 512 * MiB,
  /** Maximum number of message blocks per stream. That many blocks hold 16 TB of messages. */
  blocks: 2_000_000,
  /**
   * Maximum memory for a sequence set in bytes. Fits eight billion consecutive sequences, or four million widely spaced
   * ones.
   */
  sequences: 1024 * MiB,
} as const;

/**
 * Highest accepted sequence. The server uses the top two bits of a sequence as record flags, and a stream needs room
 * for new messages after its last one.
 */
export const highestSequence = 3n * 2n ** 60n;

/**
 * Returns `value` if it is an integer from 0 to `max`.
 *
 * @throws BackupError `limitExceeded`
 */
export function requireWithinLimit(value: number, max: number, description: string): number {
  if (Number.isSafeInteger(value) && value >= 0 && value <= max) return value;
  throw new BackupError('limitExceeded', `${description} is ${value}, but the maximum is ${max}`);
}
