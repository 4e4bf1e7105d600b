import type {
  ArchiveFileLocation,
  ArchiveSummary,
  ConsumerPosition,
  ConsumerSnapshot,
  JsonObject,
  ReplacedFile,
} from '../../model';
import { describeInvalidName } from '../../util/existingName';
import { archiveDamagedError } from '../bytes/archiveErrors';
import { hashKeys } from '../bytes/highwayHash';
import { splitIntoHalves } from '../bytes/integers';
import { limits, requireWithinLimit } from '../bytes/limits';
import { checkConsumerName, consumerFromMeta, MetaFile } from '../bytes/metaFile';
import { decodeConsumerState, readConsumerState } from './consumerStateFile';
import { createBufferingSink } from './fileSinks';
import type { StreamContents } from './streamContents';
import type { FileSink } from './tarReader';
import { truncateConsumerState } from './truncateConsumerState';

interface ConsumerFiles {
  meta: MetaFile;
  position?: ConsumerPosition;
  /** Contents of `o.dat`. Kept only for an observer of consumers. */
  state?: Uint8Array;
}

/** Wraps a sink so that it passes the file's location in the archive to `onComplete` at the end. */
type LocationTracker = (size: number, sink: FileSink, onComplete: (place: ArchiveFileLocation) => void) => FileSink;

/** Verifies the files in the `obs` folder of a V1 archive. */
export class ConsumerFileReader {
  private readonly consumers = new Map<string, ConsumerFiles>();
  private readonly consumersPastPending = new Set<string>();
  private readonly stateReplacements: ReplacedFile[] = [];
  private replacementStateBytes = 0;
  private configurationBytes = 0;

  /** @param contents The stream's messages, which must be summarized before the first file is opened. */
  constructor(
    private readonly contents: StreamContents,
    private readonly trackLocation: LocationTracker,
  ) {}

  /** Returns the sink for a consumer's `meta.inf`, `meta.sum` or `o.dat`. */
  openFile(stream: string, name: string, file: string, size: number): FileSink {
    const files = this.consumers.get(name) ?? this.addConsumer(stream, name);
    if (file === 'o.dat') return this.openState(name, files, size);
    if (file === 'meta.sum') return createBufferingSink(size, limits.metadata, (bytes) => files.meta.setSum(bytes));
    this.configurationBytes += size;
    requireWithinLimit(this.configurationBytes, limits.configurations, 'the total size of the consumer configurations');
    return createBufferingSink(size, limits.metadata, (bytes) => files.meta.setMeta(bytes));
  }

  /**
   * Finishes the verification of every consumer, and passes each one to the observer.
   *
   * @throws BackupError if a file is missing or does not match its checksum.
   */
  summarize(): Pick<ArchiveSummary, 'ahead' | 'consumersPastPending' | 'consumers'> {
    return {
      ...(this.stateReplacements.length > 0 && { ahead: this.stateReplacements }),
      ...(this.consumersPastPending.size > 0 && { consumersPastPending: [...this.consumersPastPending] }),
      consumers: [...this.consumers].map(([name, files]) => this.finishConsumer(name, files)),
    };
  }

  private addConsumer(stream: string, name: string): ConsumerFiles {
    const nameProblem = describeInvalidName('consumer', name);
    if (nameProblem !== undefined) throw archiveDamagedError(`its folder ${nameProblem}`);
    const key = hashKeys.consumer(stream, name);
    const files = { meta: new MetaFile(`obs/${name}/`, () => key, ['Name']) };
    this.consumers.set(name, files);
    requireWithinLimit(this.consumers.size, limits.consumers, 'the number of consumers');
    return files;
  }

  private openState(name: string, files: ConsumerFiles, size: number): FileSink {
    const { live, observer } = this.contents.tally;
    let truncatedState: Uint8Array | undefined;
    const state = createBufferingSink(size, limits.consumer, (bytes) => {
      files.position = readConsumerState(bytes, undefined, (seq) => {
        if (live.has(...splitIntoHalves(seq))) this.consumersPastPending.add(name);
      });
      const last = this.maxDeliveredSeq(files.meta.json);
      if (files.position.delivered.stream > last)
        ({ bytes: truncatedState, position: files.position } = truncateConsumerState(bytes, files.position, last));
      if (observer?.consumer !== undefined) files.state = truncatedState ?? bytes;
    });
    return this.trackLocation(size, state, (place) => {
      if (truncatedState === undefined) return;
      this.replacementStateBytes = requireWithinLimit(
        this.replacementStateBytes + truncatedState.length,
        limits.consumer,
        'the total state size of the consumers that are ahead of the stream',
      );
      this.stateReplacements.push({ ...place, bytes: truncatedState });
    });
  }

  /**
   * Returns the highest stream sequence that a consumer may have delivered: the stream's last sequence, unless the
   * consumer is configured to start later.
   */
  private maxDeliveredSeq(consumer: JsonObject = {}): bigint {
    const { restoredLastSeq } = this.contents;
    const { deliver_policy: policy, opt_start_seq: start } = consumer;
    const isInteger = typeof start === 'bigint' || (typeof start === 'number' && Number.isInteger(start));
    const seqBeforeStart = policy === 'by_start_sequence' && isInteger ? BigInt(start) - 1n : 0n;
    return seqBeforeStart > restoredLastSeq ? seqBeforeStart : restoredLastSeq;
  }

  private finishConsumer(name: string, { meta, position, state }: ConsumerFiles): ConsumerSnapshot {
    const json = meta.requireVerifiedJson();
    const config = consumerFromMeta(json);
    checkConsumerName(name, config);
    if (position === undefined) throw archiveDamagedError(`obs/${name}/o.dat is missing`);
    if (state !== undefined) {
      const created = typeof json.Created === 'string' ? { created: json.Created } : {};
      this.contents.tally.observer?.consumer?.({ name, config, ...created, state: decodeConsumerState(state) });
    }
    return { name, config, position };
  }
}
