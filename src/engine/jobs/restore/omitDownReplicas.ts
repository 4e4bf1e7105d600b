import { tierNameOf } from '../../config/verdict/server/accountRules';
import { toBackupError } from '../../errors';
import type { ReplicaInfo, StreamConfig } from '../../model';
import { assertMayDelete } from '../../nats/api/dryRun';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { Emit } from '../../progress';
import type { OperationContext } from '../run/operationContext';
import { withApi } from '../server/withApi';
import { describeDownServers, findDownReplicas } from './checks/downServers';
import { withAdvice, type PlannedStream, type RestorePlan, type RestoreRequest } from './plan/restorePlan';
import { deleteProbe } from './plan/space/deleteProbe';
import { buildProbeStream, probeKeyOf } from './plan/space/spaceProbe';

/**
 * Returns the plan with fewer replicas for each interest stream that the cluster would put on a server that is down. Such a replica
 * is never assigned, because a scale-down before 2.15 can drop a good one instead. Never throws: `RestoreFinisher` reports a replica
 * that could not be left out.
 */
export async function omitDownReplicas(
  { settings }: RestoreRequest,
  plan: RestorePlan,
  { signal, emit }: OperationContext,
): Promise<RestorePlan> {
  const exposed = plan.streams.flatMap(({ mayLackServer, upload }) => (mayLackServer && upload ? upload.config : []));
  if (exposed.length === 0 || settings.readOnly === true) return plan;
  const downServers = new Map<string, string[]>();
  await withApi({ settings, server: plan.server }, signal, async (api) => {
    for (const [key, [config]] of Map.groupBy(exposed, probeKeyOf))
      downServers.set(key, await findOmittableServers(api, config!, emit));
  }).catch(() => undefined);
  const streams = plan.streams.map((planned) => {
    const { mayLackServer, upload } = planned;
    const down = (mayLackServer && upload && downServers.get(probeKeyOf(upload.config))) || [];
    return withoutServers(planned, down);
  });
  return { ...plan, streams };
}

/** Returns the down servers that would get a replica of a stream, if the stream can do without them. */
async function findOmittableServers(api: JetStreamApi, config: StreamConfig, emit: Emit): Promise<string[]> {
  const down = await probeDownReplicas(api, config, emit);
  const { num_replicas: planned = 1 } = config;
  const replicas = planned - down.length;
  if (down.length === 0 || replicas <= planned / 2) return [];
  // A smaller group that includes such a server would have no quorum.
  if (!api.rules.placementAvoidsSilentServers && down.some(({ offline }) => !offline)) return [];
  const { tiers } = await api.accountInfo();
  return tiers === undefined || tierNameOf(replicas) in tiers ? down.map(({ name }) => name) : [];
}

/** Creates and deletes an empty stream with the same replicas and placement, because a cluster has no dry run for that. */
async function probeDownReplicas(api: JetStreamApi, config: StreamConfig, emit: Emit): Promise<ReplicaInfo[]> {
  // Some accounts require `max_bytes`.
  const probe = buildProbeStream(config, 1024);
  await assertMayDelete(api, probe.name);
  const error = await api.createStream(probe).then(() => undefined, toBackupError);
  if (error?.serverCode !== undefined || error?.code === 'permissionDenied') return [];
  const down = await findDownReplicas(api, probe.name);
  await deleteProbe(api, probe.name, emit);
  return down;
}

function withoutServers(planned: PlannedStream, down: readonly string[]): PlannedStream {
  const { name, upload, merge } = planned;
  if (upload === undefined || down.length === 0) return planned;
  const { config } = upload;
  const { num_replicas: fullReplicas = 1 } = config;
  const replicas = fullReplicas - down.length;
  const text = `It has ${replicas} instead of ${fullReplicas} replicas, because a replica that is down during a restore can lose messages. ${describeDownServers(down)}`;
  return {
    ...withAdvice(planned, { text }),
    upload: { ...upload, config: { ...config, num_replicas: replicas } },
    // The run plans a merge again.
    ...(merge && {
      merge: { ...merge, options: { ...merge.options, overrides: { ...merge.options.overrides, replicas } } },
    }),
    fullReplicas,
    displaced: { config, goal: `give ${name} all its replicas once every server is back` },
  };
}
