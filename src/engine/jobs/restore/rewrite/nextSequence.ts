import { BackupError, toBackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import type { ReplacedStream } from '../../../results/runResults';
import { maxBigint } from '../../../util/bigintBounds';
import { groupDigits } from '../../../util/text/format';
import { optionName } from '../../../util/userTerms';

/** The sequence that the first new message of a restored stream gets. */
export interface NextSequence {
  seq: bigint;
  /** Whether the restore fails if the backup or the existing stream has reached `seq`. Otherwise it continues after both. */
  isExact: boolean;
}

/** The user's choice of a next sequence. `backup` continues after the backup, even if that reuses sequences. */
export type NextSequenceOption = NextSequence | 'backup';

/** Continues after the backup, the existing stream and its followers. */
export const autoNextSequence: NextSequence = { seq: 1n, isExact: false };

/**
 * Maximum number of sequences that an explicit number may skip. A server visits each of them when a consumer passes the
 * gap, which takes about 10 seconds at this limit. A mistyped number could otherwise stall it for hours.
 */
const maxSkippedSequences = 100_000_000;

const option = 'nextSequence';

/** Applies the default, which is `auto`. Returns undefined if a stream keeps the sequences of its backup. */
export function resolveNextSequence(choice: NextSequenceOption = autoNextSequence): NextSequence | undefined {
  return choice === 'backup' ? undefined : choice;
}

/** Returns whether the restore chooses the next sequence, instead of the user. */
export function isAutoNextSequence(choice: NextSequenceOption | undefined): boolean {
  return resolveNextSequence(choice)?.isExact === false;
}

export function isExactNextSequence(choice: NextSequenceOption | undefined): boolean {
  return resolveNextSequence(choice)?.isExact === true;
}

/** Parses `auto`, `backup` or a sequence. Returns undefined for any other text. */
export function parseNextSequence(text: string): NextSequenceOption | undefined {
  if (text === 'auto') return autoNextSequence;
  if (text === 'backup') return text;
  return /^[1-9]\d{0,17}$/.test(text) ? { seq: BigInt(text), isExact: true } : undefined;
}

/** Returns the text from which {@link parseNextSequence} reads a choice. */
export function formatNextSequence(choice: NextSequenceOption | undefined): string {
  const next = resolveNextSequence(choice);
  return next === undefined ? 'backup' : next.isExact ? String(next.seq) : 'auto';
}

/** Parses the option of the tool and the API. @throws BackupError `invalidOption` */
export function parseNextSequenceOption(text: string | undefined): NextSequenceOption | undefined {
  if (text === undefined) return undefined;
  const next = parseNextSequence(text.trim());
  if (next !== undefined) return next;
  const message = `The option ${optionName(option)} must be auto, backup or a sequence such as 150000, not ${JSON.stringify(text)}.`;
  throw new BackupError('invalidOption', message, { option });
}

/**
 * Returns the last sequence that a stream must be restored with. A mirror keeps its own, because its sequences belong
 * to its origin.
 *
 * @param ends The last sequences of the backup and of the existing stream, which is 0 if there is none.
 * @throws BackupError `invalidOption` if an exact sequence was already used, or skips too many.
 */
export function chooseLastSequence(
  next: NextSequence | undefined,
  { name, mirror }: StreamConfig,
  ends: { backup: bigint; live: bigint },
): bigint {
  if (next === undefined || mirror !== undefined) return ends.backup;
  const used = maxBigint(ends.backup, ends.live);
  if (!next.isExact) return maxBigint(used, next.seq - 1n);
  const skipped = next.seq - 1n - used;
  if (skipped >= 0 && skipped <= maxSkippedSequences) return next.seq - 1n;
  const reason =
    skipped < 0
      ? `${used === ends.backup ? 'its backup' : 'the existing stream'} has reached ${used}. Choose auto or a higher number`
      : `that skips more than ${groupDigits(maxSkippedSequences)} sequences after ${used}. Choose a lower number, and restart its clients`;
  throw new BackupError('invalidOption', `Stream ${name} cannot continue at sequence ${next.seq}, because ${reason}.`, {
    option,
  });
}

/** Adds the alternative to the error of a temporary copy that is needed only to continue the sequences. Returns any other error as it is. */
export function offerBackupSequences(thrown: unknown, lastSeq: bigint): unknown {
  const { code, message } = toBackupError(thrown);
  if (code !== 'diskFull' && code !== 'fileAccess') return thrown;
  const alternative =
    `The copy lets the stream continue after sequence ${lastSeq}. To restore it without one, set ${optionName(option)} to backup, ` +
    'with which its followers and connected clients can miss new messages.';
  return new BackupError(code, `${message} ${alternative}`, { cause: thrown });
}

/** Returns the sequences that a replaced stream assigns a second time, if there are any. */
export function findReusedSequences(
  { mirror }: StreamConfig,
  ends: { restored: bigint; live: bigint },
): ReplacedStream['reusedSequences'] {
  if (mirror !== undefined || ends.live <= ends.restored) return undefined;
  return { first: String(ends.restored + 1n), last: String(ends.live) };
}

export function describeReusedSequences(stream: string, { first, last }: { first: string; last: string }): string {
  const sequences = first === last ? `sequence ${first}` : `sequences ${first} to ${last}`;
  return (
    `Stream ${stream} uses ${sequences} again. Ordered consumers and watchers that stay connected silently miss the ` +
    'new messages in that range, and a compare-and-set with an outdated revision can succeed.'
  );
}
