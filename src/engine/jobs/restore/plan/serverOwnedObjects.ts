import { originStreamNamesOf } from '../../../config/names/origins';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { readUserAccount } from '../../../nats/cluster/contextAccount';
import { describeMqttRestore } from './effects/mqttWarnings';
import { findSourcingConsumers, planSourcingConsumers, type StreamLocation } from './effects/sourcingConsumers';
import type { ListedAccount } from './listAfterElections';
import { uploadsOf, type PlannedStream } from './restorePlan';

/**
 * Adds the consequences for the streams and consumers that the server manages itself: MQTT streams and sourcing
 * consumers.
 *
 * @param plannedEarlier Streams from other backups that are restored in the same run.
 */
export async function planServerOwnedObjects(
  api: JetStreamApi,
  planned: readonly PlannedStream[],
  plannedEarlier: readonly PlannedStream[],
  { account, listing }: ListedAccount,
): Promise<PlannedStream[]> {
  const uploads = uploadsOf([...plannedEarlier, ...planned]);
  const restored = new Set(uploads.map(({ config }) => config.name));
  const existing = new Set(listing.streams.map(({ config }) => config.name));
  const readers = [...uploads, ...listing.streams.filter(({ config }) => !restored.has(config.name))]
    .map(({ config }) => config)
    .filter((config) => originStreamNamesOf(config).length > 0);
  const needsLocation = uploads.some((upload) => findSourcingConsumers(upload).length > 0);
  const location = needsLocation ? await readLocation(api, account.domain) : undefined;
  return planned.map((stream) => {
    const [upload] = uploadsOf([stream]);
    if (upload === undefined) return stream;
    const sourcing = location && planSourcingConsumers(upload, location, readers);
    const { staleConsumers = [], warnings = [] } = sourcing ?? {};
    const nextSteps = [...describeMqttRestore(stream.name, restored, existing), ...(sourcing?.nextSteps ?? [])];
    return {
      ...stream,
      warnings: [...stream.warnings, ...warnings, ...nextSteps],
      ...(nextSteps.length > 0 && { nextSteps: [...(stream.nextSteps ?? []), ...nextSteps] }),
      ...(staleConsumers.length > 0 && { staleConsumers }),
    };
  });
}

/** Reads the target's account and domain. Behind a leaf node, the user's account can have another name than the stream's. */
async function readLocation(api: JetStreamApi, accountDomain: string | undefined): Promise<StreamLocation> {
  if (!api.isHandledLocally) return { account: undefined, domain: accountDomain };
  return { account: (await readUserAccount(api.connection))?.id, domain: api.server.domain ?? '' };
}
