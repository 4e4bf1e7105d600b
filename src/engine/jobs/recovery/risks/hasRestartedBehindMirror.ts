import type { SeenStream } from '../../../results/recoveryResults';

type StreamContents = Pick<SeenStream, 'holds' | 'lastMessageAt'>;

/** Age above which a mirror's last message cannot have arrived between reading the origin and reading the mirror. */
const settledAfterMs = 2000;

/**
 * Returns whether an origin started again from its first sequence after its mirror had copied messages, as it does when
 * its server is replaced or removed. The mirror then holds the only copy of those messages.
 *
 * @param readAt Time at which the streams were read, in milliseconds since the Unix epoch.
 */
export function hasRestartedBehindMirror({ holds }: StreamContents, mirror: StreamContents, readAt: number): boolean {
  if (holds === undefined || mirror.holds === undefined || mirror.lastMessageAt === undefined) return false;
  const mirroredUntil = Date.parse(mirror.lastMessageAt);
  if (holds.firstTime === undefined) return holds.lastSeq === '0' && mirroredUntil < readAt - settledAfterMs;
  // A mirror keeps sequences and times, so an origin cannot have a later message under an earlier sequence.
  return BigInt(holds.firstSeq) <= BigInt(mirror.holds.lastSeq) && Date.parse(holds.firstTime) > mirroredUntil;
}
