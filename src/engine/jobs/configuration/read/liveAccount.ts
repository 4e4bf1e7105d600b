import { entityKey } from '../../../config/names/entityKey';
import type { BackupError } from '../../../errors';
import type { ConsumerConfig, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { StreamCountMeter } from '../../run/runMeter';
import { unavailableConsumerError } from '../../server/findAssignedStream';
import { readConsumers } from './readConsumers';

/** The configuration of a stream or consumer. */
export type NamedConfiguration =
  | { kind: 'stream'; stream: string; config: StreamConfig }
  | { kind: 'consumer'; stream: string; consumer: string; config: ConsumerConfig };

/** The streams that responded, and the errors of those that cannot be compared, by name. */
export interface ListedStreams {
  streams: readonly StreamInfo[];
  errors: Map<string, BackupError>;
}

/** The server state that plans and drift checks compare files with. */
export interface LiveAccount {
  /** Streams that responded, by name. */
  streams: Map<string, StreamInfo>;
  /** Durable consumers by stream and then by name. Contains only the streams whose consumers were requested. */
  consumers: Map<string, Map<string, ConsumerConfig>>;
  /** Consumers that have no file, by stream: ephemeral ones, and those that the server manages. */
  ephemeral: Map<string, ConsumerConfig[]>;
  /** Errors from reading a stream, a stream's consumer list, or a single consumer. */
  readErrors: {
    streams: Map<string, BackupError>;
    consumers: Map<string, BackupError>;
    consumer: Map<string, BackupError>;
  };
}

/**
 * Reads the consumers of the listed streams. An unresponsive stream or consumer does not prevent reading the rest.
 *
 * @throws BackupError `cancelled`
 */
export async function readLiveAccount(
  api: JetStreamApi,
  { streams, errors }: ListedStreams,
  needsConsumers: (stream: string) => boolean,
  ctx: OperationContext,
): Promise<LiveAccount> {
  const live: LiveAccount = {
    streams: new Map(streams.map((info) => [info.config.name, info])),
    consumers: new Map(),
    ephemeral: new Map(),
    readErrors: { streams: errors, consumers: new Map(), consumer: new Map() },
  };
  const withConsumers = streams.filter(({ config }) => needsConsumers(config.name) && !errors.has(config.name));
  const meter = new StreamCountMeter('read', withConsumers.length, (progress) => reportProgress(ctx, progress));
  for (const read of await readConsumers(api, withConsumers, ctx.signal, () => meter.recordStreamDone())) {
    const { name: stream } = read.info.config;
    if (read.error !== undefined) live.readErrors.consumers.set(stream, read.error);
    for (const name of read.missing)
      live.readErrors.consumer.set(entityKey({ stream, consumer: name }), unavailableConsumerError(stream, name));
    live.consumers.set(stream, new Map(read.consumers.map(({ name, config }) => [name, config])));
    live.ephemeral.set(
      stream,
      read.ephemeral.map(({ name, config }) => ({ name, ...config })),
    );
  }
  return live;
}

/** Returns the server's configuration of the stream or consumer that a file defines. */
export function findLiveConfig(live: LiveAccount, file: NamedConfiguration): StreamConfig | ConsumerConfig | undefined {
  if (file.kind === 'stream') return live.streams.get(file.stream)?.config;
  const durable = live.consumers.get(file.stream)?.get(file.consumer);
  if (durable !== undefined || file.config.durable_name) return durable;
  return live.ephemeral.get(file.stream)?.find(({ name }) => name === file.consumer);
}

/** Yields each stream, followed by its durable consumers if they were read. */
export function* listLiveConfigurations(live: LiveAccount): Generator<NamedConfiguration, void> {
  for (const [stream, info] of live.streams) {
    yield { kind: 'stream', stream, config: info.config };
    for (const [consumer, config] of live.consumers.get(stream) ?? [])
      yield { kind: 'consumer', stream, consumer, config };
  }
}
