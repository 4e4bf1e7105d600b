import { maxConcurrentObjectBytes, maxConcurrentObjects } from '../objectLimits';
import type { LiveRevision, Revision } from '../revisions';
import { canEvict, findExceededLimit, measureEntry, measureWrite, type Usage } from './bucketCapacity';
import type { WritableBucket } from './writableBucket';

/** Limits of the entries that have been sent, but not read back yet. An entry with more bytes is written alone. */
const keyLimits = { entries: 512, bytes: 1024 * 1024 };
const objectLimits = { entries: maxConcurrentObjects, bytes: maxConcurrentObjectBytes };
/** Number of keys whose writes start together, so that they share one write to the socket. */
const keysPerBatch = 128;

interface Write {
  bytes: number;
  start: () => Promise<void>;
  /** Undefined until the write has started. */
  done?: Promise<void>;
}

/** Starts the writes of a restore in order, and limits how many of them are in flight. */
export class WriteWindow {
  private readonly inFlight: Write[] = [];
  /** The last writes of `inFlight`, which have not started yet. */
  private readonly batch: Write[] = [];
  private bytesInFlight = 0;
  /** Upper bound for the bucket's usage after the writes so far, without those of other clients. */
  private usage: Usage;

  constructor(private readonly target: WritableBucket) {
    this.usage = target.server.info.state;
  }

  /**
   * Waits until the window has capacity for an entry, and starts its write, possibly together with later ones. Await each call before the next
   * one, and call {@link startBatch} after the last.
   *
   * @param start May throw instead of starting the write. Its promise must not reject.
   */
  async add(saved: Revision, live: LiveRevision | undefined, start: () => Promise<void>): Promise<void> {
    const { target, usage } = this;
    // The check for evictions needs the bucket's state after the previous write.
    if (canEvict(target.server.info.config)) return await start();
    const bytes = measureEntry(target, saved, live);
    const added = measureWrite(target, saved, live, bytes);
    while (this.inFlight.length > 0 && !this.hasCapacityFor(bytes, saved.object && added)) {
      if (this.inFlight.length < 2 * keysPerBatch) this.startBatch();
      await this.finishOldest();
    }
    const write = { bytes, start };
    this.inFlight.push(write);
    if (this.batch.push(write) === keysPerBatch || saved.object) this.startBatch();
    this.bytesInFlight += bytes;
    this.usage = { messages: usage.messages + added.messages, bytes: usage.bytes + Math.max(0, added.bytes) };
  }

  /** Starts the writes that have been added. If one of them throws, the later ones never start. */
  startBatch(): void {
    for (const write of this.batch.splice(0)) write.done = write.start();
  }

  /** Waits for all writes that have started. */
  async drain(): Promise<void> {
    while (this.inFlight.length > 0) await this.finishOldest();
  }

  /** @param object The growth of the bucket by an object, whose earlier chunks are purged only afterward. */
  private hasCapacityFor(entryBytes: number, object: Usage | undefined): boolean {
    const messages = this.inFlight.length + 1;
    const bytes = this.bytesInFlight + entryBytes;
    const limits = object ? objectLimits : keyLimits;
    if (messages > limits.entries || bytes > limits.bytes) return false;
    // A cluster (2.12 and later) counts each write in flight against the limits, even one that replaces a value. A
    // nearly full bucket would reject keys that it accepts one at a time.
    const peak = {
      messages: this.usage.messages + messages + (object?.messages ?? 0),
      bytes: this.usage.bytes + bytes + (object?.bytes ?? 0),
    };
    return findExceededLimit(this.target.server.info.config, peak) === undefined;
  }

  private async finishOldest(): Promise<void> {
    const { bytes, done } = this.inFlight.shift()!;
    await done;
    this.bytesInFlight -= bytes;
  }
}
