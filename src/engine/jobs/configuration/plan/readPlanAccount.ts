import type { SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { diffConfigurations } from '../../../config/fields/differences';
import { objectField } from '../../../config/verdict/server/normalForm';
import type { JsonObject, StreamListing } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { OperationContext } from '../../run/operationContext';
import { leaderlessStreamError, listUnavailableStreams } from '../../server/findAssignedStream';
import { readLiveAccount, type LiveAccount } from '../read/liveAccount';

/**
 * Reads the server state for a plan. A stream without a leader is an error, because it accepts no changes.
 *
 * @param needsAllConsumers Whether to read the consumers of all streams of the sources. Otherwise they are read only for
 * streams that have consumers in the sources or whose `consumer_limits` change.
 * @throws BackupError `cancelled`
 */
export async function readPlanAccount(
  api: JetStreamApi,
  listing: StreamListing,
  sources: readonly SourceConfiguration[],
  ctx: OperationContext,
  needsAllConsumers = false,
): Promise<LiveAccount> {
  const { streams } = listing;
  const errors = listUnavailableStreams(listing);
  for (const info of streams) {
    const error = leaderlessStreamError(info);
    if (error !== undefined) errors.set(info.config.name, error);
  }
  const configs = new Map(streams.map(({ config }) => [config.name, config]));
  const limitsOf = (config: JsonObject = {}) => objectField(config, 'consumer_limits') ?? {};
  const needsConsumers = ({ kind, stream, config }: SourceConfiguration) =>
    needsAllConsumers ||
    kind === 'consumer' ||
    diffConfigurations(limitsOf(configs.get(stream)), limitsOf(config)).length > 0;
  const names = new Set(sources.filter(needsConsumers).map(({ stream }) => stream));
  return await readLiveAccount(api, { streams, errors }, (stream) => names.has(stream), ctx);
}
