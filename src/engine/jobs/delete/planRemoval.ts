import type { ConnectionSettings } from '../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { inParallel } from '../../util/async/inParallel';
import { listNamesToConfirm } from '../configuration/plan/confirmations';
import type { ConfigurationPlan } from '../configuration/plan/plan';
import { findOperationWarnings } from '../journal/operationWarnings';
import { describeMqttDeletion } from '../restore/plan/effects/mqttWarnings';
import { planIntakeWarnings } from '../safety/intakeWarnings';
import { identifyServer, type KnownServer } from '../server/knownServer';
import { withApi } from '../server/withApi';
import type { RemoveRequest } from './removeFromStreams';
import { textOfWarning } from '../run/planNotes';

export interface RemovalPlan {
  /**
   * The server that the plan applies to. Pass it to `removeFromStreams` so that nothing is deleted on any other server.
   */
  server: KnownServer;
  /** Warnings by stream name. */
  warnings: Map<string, string[]>;
}

/** Returns the warnings that the user must see before confirming a deletion. Changes nothing. */
export async function planRemoval(
  api: JetStreamApi,
  request: Pick<RemoveRequest, 'streams' | 'removal' | 'backUpFirst' | 'safetyFolder'>,
): Promise<RemovalPlan> {
  const { streams, removal, backUpFirst, safetyFolder } = request;
  const operationWarnings = await findOperationWarnings(safetyFolder, api.connection.settings.context);
  // A stream that cannot be read fails separately when the plan runs, without stopping the others.
  const found = await inParallel(streams, maxConcurrentApiRequests, (name) =>
    api.streamInfo(name).catch(() => undefined),
  );
  const live = found.filter((info) => info !== undefined);
  const blocksPublishers = removal.kind === 'stream' && backUpFirst;
  const warnings = await inParallel(live, maxConcurrentApiRequests, async ({ config }): Promise<[string, string[]]> => {
    const intakeWarnings = blocksPublishers ? await planIntakeWarnings(api, config, 'delete') : [];
    const mqttWarnings = removal.kind === 'stream' ? describeMqttDeletion(config.name) : [];
    const unfinished = (operationWarnings.get(config.name) ?? []).map(({ text }) => text);
    return [config.name, [...unfinished, ...mqttWarnings, ...intakeWarnings.map(textOfWarning)]];
  });
  return { server: identifyServer(api, live), warnings: new Map(warnings) };
}

/** Warns of each stream that a configuration plan deletes and that cannot be stopped from receiving messages. Changes nothing. */
export async function addRemovalWarnings(
  settings: ConnectionSettings,
  plan: ConfigurationPlan,
  signal: AbortSignal,
): Promise<ConfigurationPlan> {
  const streams = listNamesToConfirm(plan, ['deletesStream']);
  if (streams.length === 0) return plan;
  const deletions = await withApi({ settings }, signal, (api) =>
    inParallel(plan.deletions ?? [], maxConcurrentApiRequests, async (item) => {
      if (item.liveStream === undefined || !streams.includes(item.deletion.stream)) return item;
      const warnings = (await planIntakeWarnings(api, item.liveStream, 'delete')).map(textOfWarning);
      return { ...item, deletion: { ...item.deletion, warnings: [...item.deletion.warnings, ...warnings] } };
    }),
  );
  return { ...plan, deletions };
}
