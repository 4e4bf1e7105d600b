import { BackupError, isBackupError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { assertMayCreate, assertMayDeleteAny, assertMayUpdate, dryRunStream } from '../../nats/api/dryRun';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import { generateUnusedName } from '../../nats/connection/readOnly';
import { inParallel } from '../../util/async/inParallel';
import {
  isSent,
  listPendingDeletions,
  type ConfigurationPlan,
  type PlannedConfiguration,
} from '../configuration/plan/plan';
import type { OperationContext } from '../run/operationContext';
import { withApi } from '../server/withApi';

/**
 * Checks the permissions for the deletions of a plan, and for the changes that follow an early deletion. Changes nothing.
 * With read-only settings, as in a dry run, a user who cannot update streams passes, because another user will apply the plan.
 *
 * @throws BackupError `permissionDenied`
 */
export async function assertDeletionPermissions(
  settings: ConnectionSettings,
  plan: ConfigurationPlan,
  { signal }: OperationContext,
): Promise<void> {
  const deletions = listPendingDeletions(plan).map(({ deletion }) => deletion);
  const [first] = deletions;
  if (first === undefined) return;
  const denial = await withApi({ settings }, signal, async (api) => {
    // A deletion can be tested only with an unused name, which says nothing about a user who is limited to named streams.
    const mayUpdateAny = !isBackupError(await orDenial(dryRunStream(api, { name: first.stream })));
    if (settings.readOnly && !mayUpdateAny) return undefined;
    const probes = [
      ...(mayUpdateAny ? deletions : []).map(
        ({ stream, consumer }) =>
          () =>
            assertMayDeleteAny(api, consumer && stream),
      ),
      ...listPossibleSuccessors(plan).map((item) => () => assertMaySend(api, item)),
    ];
    return (await inParallel(probes, maxConcurrentApiRequests, (probe) => orDenial(probe()))).find(isBackupError);
  });
  if (denial !== undefined)
    throw new BackupError(denial.code, `Nothing was changed. ${denial.message}`, { cause: denial });
}

/** Returns the items that may need the subjects or the capacity of an early deletion, with their consumers. */
function listPossibleSuccessors(plan: ConfigurationPlan): PlannedConfiguration[] {
  const sent = plan.items.filter(isSent);
  const changedStreams = sent.flatMap(({ change }) => (change.kind === 'stream' ? change.stream : []));
  const early = listPendingDeletions(plan).filter(({ deletion }) => deletion.isFirst);
  const streams = new Set(
    early.flatMap(({ deletion }) => (deletion.consumer === undefined ? changedStreams : deletion.stream)),
  );
  return sent.filter(({ change }) => streams.has(change.stream));
}

async function assertMaySend(api: JetStreamApi, { change, wanted }: PlannedConfiguration): Promise<void> {
  const { action, stream, consumer } = change;
  // A read-only connection sends such a request only for an unused name.
  const name = api.connection.settings.readOnly ? generateUnusedName() : (consumer ?? stream);
  if (consumer === undefined) await (action === 'create' ? assertMayCreate(api, name) : assertMayUpdate(api, name));
  else if ('durable_name' in wanted) await assertMayUpdate(api, stream, name);
}
