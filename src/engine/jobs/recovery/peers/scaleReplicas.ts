import { BackupError, toBackupError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { PlannedChange } from '../../../results/configurationResults';
import type { ReplicaOutcome, ScaleReplicasResult } from '../../../results/peerResults';
import { optionName } from '../../../util/userTerms';
import { applyConfiguration } from '../../configuration/apply';
import type { ApplyRequest } from '../../configuration/plan/plan';
import { planStreamChange, type StreamChangeRequest } from '../../configuration/plan/planStreamChange';
import type { OperationContext } from '../../run/operationContext';
import { ServerWatch } from '../../server/serverWatch';
import { pollReplicas, createUncheckedReplicaOutcome } from './pollReplicas';

/** A change of the replica count. `confirmed` must name each stream that loses replicas, or whose publishers are paused. */
interface ScaleReplicasRequest extends ApplyRequest, Omit<StreamChangeRequest, 'change'> {
  replicas: number;
}

/**
 * Changes the replica count of streams like any other configuration change, then waits for the replicas to catch up.
 *
 * @throws BackupError `confirmationRequired`, or the error that prevented the change from starting.
 */
export async function scaleReplicas(
  { replicas, ...request }: ScaleReplicasRequest,
  ctx: OperationContext,
): Promise<ScaleReplicasResult> {
  const startTime = performance.now();
  const { settings, streams, confirmed } = request;
  const plan = await planStreamChange({ ...request, change: { num_replicas: replicas } }, ctx);
  const unconfirmed = plan.items.find(({ change }) => reducesReplicas(change) && !confirmed.includes(change.stream));
  if (unconfirmed !== undefined) {
    const text = `Reducing the replicas of stream ${unconfirmed.change.stream} requires the option ${optionName('confirm')} with its name.`;
    throw new BackupError('confirmationRequired', text, { option: 'confirm' });
  }
  const { applied, failed } = await applyConfiguration(request, plan, ctx);
  // The caller has confirmed each reduction, so only an increase needs its warning.
  const reduced = new Set(plan.items.flatMap(({ change }) => (reducesReplicas(change) ? change.stream : [])));
  const warnings = new Map(
    applied.flatMap(({ stream, warning }) => (warning && !reduced.has(stream) ? [[stream, warning]] : [])),
  );
  for (const text of warnings.values()) ctx.emit({ kind: 'message', level: 'warning', text });
  const errors = new Map(failed.map(({ stream, error }) => [stream, error]));
  const changed = streams.filter((name) => !errors.has(name));
  const awaited = changed.length === 0 ? undefined : await awaitReplicas({ settings, streams: changed }, ctx);
  const outcomes = streams.flatMap((name): ReplicaOutcome[] => {
    const error = errors.get(name);
    if (error !== undefined) return [{ name, outcome: 'failed', replicas, current: 0, error }];
    const outcome = awaited?.streams.find((each) => each.name === name);
    const warning = warnings.get(name);
    return outcome === undefined ? [] : [{ ...outcome, ...(warning && { warning }) }];
  });
  return { streams: outcomes, seconds: (performance.now() - startTime) / 1000 };
}

function reducesReplicas({ changes }: PlannedChange): boolean {
  return changes.some(({ field, from, to }) => field === 'num_replicas' && Number(from ?? 1) > Number(to ?? 1));
}

/**
 * Waits until the streams have all their configured replicas and each replica is current. The streams have already been
 * changed, so a failure to check them, including a cancellation, is reported in the result instead of thrown.
 */
export async function awaitReplicas(
  { settings, streams }: { settings: ConnectionSettings; streams: readonly string[] },
  ctx: OperationContext,
): Promise<ScaleReplicasResult> {
  const startTime = performance.now();
  const elapsedSeconds = () => (performance.now() - startTime) / 1000;
  let watch: ServerWatch | undefined;
  try {
    watch = await ServerWatch.connect({ settings }, ctx.signal);
    const api = await JetStreamApi.open(watch.connection);
    const outcomes = await pollReplicas(api, watch, { names: streams }, ctx);
    return { streams: outcomes, seconds: elapsedSeconds() };
  } catch (error) {
    return {
      streams: streams.map((name) => createUncheckedReplicaOutcome(name, toBackupError(error))),
      seconds: elapsedSeconds(),
    };
  } finally {
    await watch?.close();
  }
}
