import { toBackupError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { ScaleReplicasResult } from '../../../results/peerResults';
import type { OperationContext } from '../../run/operationContext';
import { ServerWatch } from '../../server/serverWatch';
import { pollReplicas, createUncheckedReplicaOutcome } from './pollReplicas';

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
