import { compareWithServer } from '../../../config/verdict/compareWithServer';
import { BackupError } from '../../../errors';
import type { JsonObject, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { PlannedConfiguration } from '../plan/plan';

/**
 * Checks that a stream is as the latest of its steps has left it. An application may have declared the wanted configuration of
 * a new stream, unless that has let the stream discard a message.
 *
 * @throws BackupError `changedMeanwhile`
 */
export async function assertUndisturbed(
  api: JetStreamApi,
  { live: original, wanted, server }: PlannedConfiguration,
  info: StreamInfo,
  expected: JsonObject,
): Promise<void> {
  const has = (config: JsonObject) => !compareWithServer('stream', info.config, config, server).needsUpdate;
  if (has(expected)) return;
  const isDeclared = original === undefined && has(wanted);
  if (isDeclared && (await hasDiscardedNothing(api, info))) return;
  const effect = isDeclared ? ' It may have discarded messages before its consumers existed.' : '';
  const text = `Another client has updated stream ${info.config.name} during its steps.${effect}`;
  throw new BackupError('changedMeanwhile', text);
}

/** A message that a new stream no longer has was not discarded if every consumer has received it. */
async function hasDiscardedNothing(api: JetStreamApi, { config, state }: StreamInfo): Promise<boolean> {
  const received = Number(state.lastSeq) - Math.max(0, Number(config.first_seq ?? 0) - 1);
  if (state.messages >= received) return true;
  const positions = (await api.listConsumers(config.name).catch(() => [])).map(({ position }) => position);
  return (
    positions.length > 0 &&
    positions.every(
      ({ delivered, pending = 0, redelivered }) => !redelivered && Number(delivered.consumer) + pending >= received,
    )
  );
}
