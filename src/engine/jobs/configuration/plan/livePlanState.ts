import type { SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { differencesOf } from '../../../config/fields/differences';
import { entityKey } from '../../../config/names/entityKey';
import { object } from '../../../config/verdict/server/normalForm';
import type { BackupError } from '../../../errors';
import type { ConsumerConfig, StreamInfo, StreamListing } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { RunProgress } from '../../../progress';
import { CountMeter } from '../../run/countMeter';
import { readConsumers } from '../read/readConsumers';
import { leaderlessStreamError, unavailableStreamError, unavailableConsumerError } from '../../run/streamAvailability';

/** The server state that a plan is compared with. */
export interface LivePlanState {
  /** Streams that responded, by name. */
  streams: Map<string, StreamInfo>;
  /** Durable consumers by stream and then by name. Contains only the streams whose consumers were requested. */
  consumers: Map<string, Map<string, ConsumerConfig>>;
  /** Ephemeral consumers by stream. */
  ephemeral: Map<string, ConsumerConfig[]>;
  /** Errors from reading a stream, a stream's consumer list, or a single consumer. */
  unread: {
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
  chosen: readonly SourceConfiguration[],
  report: (progress: RunProgress) => void,
  signal: AbortSignal,
): Promise<LivePlanState> {
  const { streams } = listing;
  const live: LivePlanState = {
    streams: new Map(streams.map((info) => [info.config.name, info])),
    consumers: new Map(),
    ephemeral: new Map(),
    unread: {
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
  const needed = new Set(chosen.filter((each) => needsConsumers(each, live)).map(({ stream }) => stream));
  const withConsumers = streams.filter(
    ({ config }) => needed.has(config.name) && !live.unread.streams.has(config.name),
  );
  const meter = new CountMeter('read', withConsumers.length, report);
  for (const read of await readConsumers(api, withConsumers, signal, () => meter.step())) {
    const { name: stream } = read.info.config;
    if (read.error !== undefined) live.unread.consumers.set(stream, read.error);
    for (const name of read.missing)
      live.unread.consumer.set(entityKey({ stream, consumer: name }), unavailableConsumerError(stream, name));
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
  const limits = object(source.config, 'consumer_limits') ?? {};
  const before = object(streams.get(source.stream)?.config ?? {}, 'consumer_limits') ?? {};
  return differencesOf(before, limits).length > 0;
}
