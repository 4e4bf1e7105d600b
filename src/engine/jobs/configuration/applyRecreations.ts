import { BackupError, fromPlainError, toBackupError } from '../../errors';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { RecreatedStream } from '../../results/configurationResults';
import type { SafetyBackupRequest } from '../safety/createSafetyBackup';
import { omitStreamFromIdentity, type KnownServer } from '../server/knownServer';
import { assertStillAsPlanned } from './plan/assertStillAsPlanned';
import type { ApplyRequest, ConfigurationPlan, PlannedConfiguration } from './plan/plan';
import { listRecreations, type Recreation } from './plan/recreations';

export type RunRecreation = (
  target: SafetyBackupRequest & { server: KnownServer },
  recreation: Recreation,
) => Promise<RecreatedStream>;

interface Recreations {
  results: RecreatedStream[];
  /** The items of the recreated streams. If a recreation has failed, each of its items has the error. */
  outcomes: Map<PlannedConfiguration, BackupError | undefined>;
}

/** Recreates the streams of a plan, one at a time. A failure does not stop the others. */
export async function applyRecreations(
  api: JetStreamApi,
  { settings, confirmed, safety }: ApplyRequest,
  plan: ConfigurationPlan,
  run: RunRecreation | undefined,
): Promise<Recreations> {
  const { results, outcomes }: Recreations = { results: [], outcomes: new Map() };
  let { server } = plan;
  for (const recreation of listRecreations(plan.items)) {
    const {
      live: { name },
      items,
    } = recreation;
    let error: BackupError | undefined;
    try {
      if (run === undefined || safety === undefined)
        throw new BackupError('internal', `Stream ${name} has no folder for its safety backup.`);
      for (const item of items) await assertStillAsPlanned(api, item, { confirmed });
      const result = await run({ ...safety, settings, server }, recreation);
      results.push(result);
      server = omitStreamFromIdentity(server, name);
      error = result.error && fromPlainError(result.error);
    } catch (thrown) {
      error = toBackupError(thrown);
    }
    for (const item of items) outcomes.set(item, error);
  }
  return { results, outcomes };
}
