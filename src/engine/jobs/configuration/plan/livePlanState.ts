import type { SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { diffConfigurations } from '../../../config/fields/differences';
import { entityKey } from '../../../config/names/entityKey';
import { objectField } from '../../../config/verdict/server/normalForm';
import type { BackupError } from '../../../errors';
import type { ConsumerConfig, StreamInfo, StreamListing } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { RunProgress } from '../../../progress';
import { StreamCountMeter } from '../../run/runMeter';
import {
  leaderlessStreamError,
  unavailableStreamError,
  unavailableConsumerError,
} from '../../server/findAssignedStream';
import { readConsumers } from '../read/readConsumers';

/** The server state that a plan is compared with. */
export interface LivePlanState {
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
 * Reads the server state for a plan. Consumers are read only for streams that have consumers in the source or whose
 * `consumer_limits` change. An unresponsive stream or consumer does not prevent reading the rest.
 *
 * @throws BackupError `cancelled`
 */
export async function readLivePlanState(
  api: JetStreamApi,
  listing: StreamListing,
  selectedConfigurations: readonly SourceConfiguration[],
  report: (progress: RunProgress) => void,
  signal: AbortSignal,
): Promise<LivePlanState> {
  const { streams } = listing;
  const live: LivePlanState = {
    streams: new Map(streams.map((info) => [info.config.name, info])),
    consumers: new Map(),
    ephemeral: new Map(),
    readErrors: {
      streams: new Map([
        ...streams.flatMap((info): [string, BackupError][] => {
          const error = leaderlessStreamError(info);
          return error === undefined ? [] : [[info.config.name, error]];
        }),
        ...listing.missing.map((name): [string, BackupError] => [name, unavailableStreamError(name)]),
      ]),
      consumers: new Map(),
      consumer: new Map(),
    },
  };
  const streamsNeedingConsumers = new Set(
    selectedConfigurations.filter((each) => needsConsumers(each, live)).map(({ stream }) => stream),
  );
  const withConsumers = streams.filter(
    ({ config }) => streamsNeedingConsumers.has(config.name) && !live.readErrors.streams.has(config.name),
  );
  const meter = new StreamCountMeter('read', withConsumers.length, report);
  for (const read of await readConsumers(api, withConsumers, signal, () => meter.recordStreamDone())) {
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

function needsConsumers(source: SourceConfiguration, { streams }: LivePlanState): boolean {
  if (source.kind === 'consumer') return true;
  const limits = objectField(source.config, 'consumer_limits') ?? {};
  const before = objectField(streams.get(source.stream)?.config ?? {}, 'consumer_limits') ?? {};
  return diffConfigurations(before, limits).length > 0;
}
