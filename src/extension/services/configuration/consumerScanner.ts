import { hasNoConsumers, isBackupError, type ConsumerInfo, type JetStreamApi, type StreamInfo } from '../../../engine';
import { inParallel } from '../../../engine/helpers';
import { DutyCycleThrottle } from '../contexts/dutyCycleThrottle';

const maxConcurrentListings = 4;
/** Number of streams in a batch. A scan stops after a batch in which every listing failed. */
const batchSize = 50;
/** Number of scans within which all streams are listed again, because a consumer can change without any sign. */
const scansPerRotation = 10;

/** Receives the consumers of a stream. */
type RecordConsumers = (stream: string, consumers: readonly ConsumerInfo[]) => void;

/**
 * Lists the consumers of many streams in the background, with few requests. A stream is listed once, and again if its
 * consumer count changes. In addition, a tenth of the streams is listed again after a stream listing, if the throttle
 * allows it.
 */
export class ConsumerScanner {
  private api: JetStreamApi | undefined;
  /** Creation time and consumer count of each stream that may have consumers. */
  private fingerprints = new Map<string, string>();
  /** Fingerprint of each stream at its last listing, least recently listed first. */
  private readonly listed = new Map<string, string>();
  /** Streams that are not listed again, because the server logs each denied request. */
  private readonly denied = new Set<string>();
  private readonly throttle = new DutyCycleThrottle();
  private hasNewListing = false;
  private isStopped = false;

  constructor(private readonly record: RecordConsumers) {}

  /** Sets the current streams, and records those that are known to have no consumers. */
  setStreams(api: JetStreamApi, streams: readonly StreamInfo[]): void {
    this.api = api;
    this.fingerprints = new Map();
    for (const info of streams) {
      if (hasNoConsumers(api, info)) this.record(info.config.name, []);
      else this.fingerprints.set(info.config.name, `${info.created} ${info.state.consumerCount}`);
    }
    for (const stream of this.listed.keys()) if (!this.fingerprints.has(stream)) this.listed.delete(stream);
    this.hasNewListing = true;
  }

  /** Makes the next scan list one stream, or all streams, even if it was listed or denied before. */
  invalidate(stream?: string): void {
    if (stream === undefined) {
      this.listed.clear();
      this.denied.clear();
    } else {
      this.listed.delete(stream);
      this.denied.delete(stream);
    }
  }

  /** Ends the current scan after its batch, and prevents further scans. */
  stop(): void {
    this.isStopped = true;
  }

  /**
   * Lists the consumers of those streams that are due. Nothing is recorded for a stream whose listing fails or is
   * incomplete.
   *
   * @param required Names of the streams whose consumers are needed.
   */
  async scan(required: ReadonlySet<string>): Promise<void> {
    const { api } = this;
    const due = this.selectDueStreams(required);
    if (api === undefined || due.length === 0) return;
    await this.throttle.measure(async () => {
      for (let start = 0; start < due.length && !this.isStopped; start += batchSize) {
        const batch = due.slice(start, start + batchSize);
        const replies = await inParallel(batch, maxConcurrentListings, (stream) => this.list(api, stream));
        if (replies.includes(true)) continue;
        if (batch.every((stream) => this.denied.has(stream)))
          for (const stream of due.slice(start)) this.denied.add(stream);
        return;
      }
    });
  }

  private selectDueStreams(required: ReadonlySet<string>): string[] {
    const candidates = [...this.fingerprints].filter(([stream]) => required.has(stream) && !this.denied.has(stream));
    const due = candidates.filter(([stream]) => !this.listed.has(stream));
    const { hasNewListing } = this;
    this.hasNewListing = false;
    // Ephemeral consumers can change the counts constantly, so changed streams are throttled too.
    const changed =
      hasNewListing && this.throttle.isDue(true)
        ? candidates.filter(([stream, fingerprint]) => (this.listed.get(stream) ?? fingerprint) !== fingerprint)
        : [];
    const oldest =
      hasNewListing && this.throttle.isDue(false)
        ? [...this.listed]
            .filter(([stream]) => required.has(stream) && !this.denied.has(stream))
            .slice(0, Math.max(batchSize, Math.ceil(candidates.length / scansPerRotation)))
        : [];
    return [...new Set([...changed, ...due, ...oldest].map(([stream]) => stream))];
  }

  /** Lists and records the consumers of one stream. Returns whether the server replied with a listing. */
  private async list(api: JetStreamApi, stream: string): Promise<boolean> {
    this.listed.delete(stream);
    this.listed.set(stream, this.fingerprints.get(stream) ?? '');
    try {
      const { consumers, missing, unsure } = await api.readConsumerListing(stream);
      if (missing.length === 0 && unsure !== true) this.record(stream, consumers);
      return true;
    } catch (error) {
      if (!isBackupError(error)) throw error;
      if (error.code === 'permissionDenied') this.denied.add(stream);
      // No fingerprint is empty, so the stream counts as changed after the next stream listing.
      this.listed.set(stream, '');
      return false;
    }
  }
}
