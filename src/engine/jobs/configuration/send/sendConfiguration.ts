import { compareWithServer } from '../../../config/verdict/compareWithServer';
import { dropFieldsUnknownToCluster } from '../../../config/verdict/evaluateConfiguration';
import type { JsonObject } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { AppliedChange } from '../../../results/configurationResults';
import { describeReplicaChange } from '../plan/consequences';
import type { PlannedConfiguration } from '../plan/plan';

/** Creates or updates a consumer, and returns the configuration that the server has stored. */
export async function sendConsumer(
  api: JetStreamApi,
  item: PlannedConfiguration,
  isRecreation: boolean,
): Promise<JsonObject> {
  const { stream, consumer = '' } = item.change;
  const config = dropFieldsUnknownToCluster('consumer', item.wanted, item.server);
  // A recreation has normally configured the consumer already. Before 2.14, a standalone server would reject the update
  // if the work queue has a follower.
  const recreated = isRecreation ? await api.findConsumer(stream, consumer) : undefined;
  if (recreated && listDifferences(item, recreated.config).length === 0) return recreated.config;
  const info = await ((item.live ?? recreated)
    ? api.updateConsumer(stream, config)
    : api.createConsumer(stream, config));
  if (listDifferences(item, info.config).length === 0) return info.config;
  // After a restart or a restore, the server's first reply contains the configuration that the consumer was loaded
  // with, although the update was stored.
  return (await api.findConsumer(stream, info.name).catch(() => undefined))?.config ?? info.config;
}

/** @param returned The configuration in the server's reply to the item's last request. */
export function toAppliedChange(item: PlannedConfiguration, returned: JsonObject): AppliedChange {
  const { kind, stream, consumer, action } = item.change;
  const warning = describeReplicaChange(item);
  return {
    kind,
    stream,
    ...(consumer === undefined ? {} : { consumer }),
    action: action === 'create' ? 'create' : 'update',
    differences: listDifferences(item, returned),
    ...(warning && { warning }),
  };
}

/**
 * Returns the fields in which the server's reply differs from the request. Defaults that the server fills in, and
 * values that it is known to override, are not reported.
 */
function listDifferences(
  { change, wanted, server }: PlannedConfiguration,
  returned: JsonObject,
): AppliedChange['differences'] {
  return compareWithServer(change.kind, returned, wanted, server).drift.map(({ field, from, to }) => ({
    field,
    sent: to,
    returned: from,
  }));
}
