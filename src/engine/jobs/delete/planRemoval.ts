import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { inParallel } from '../../util/async/inParallel';
import { findOperationWarnings } from '../journal/operationWarnings';
import { describeMqttDeletion } from '../restore/plan/effects/mqttWarnings';
import { planIntakeWarnings } from '../safety/intakeWarnings';
import { identifyServer, type KnownServer } from '../server/knownServer';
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
