/** Reports the messages that a stream has accepted before it could keep them, because it could not be uploaded closed. */
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { Difference, StreamRestoreResult } from '../../../results/runResults';
import { countOf } from '../../../util/text/format';
import { findUploadMethod } from '../plan/chooseUploadMethod';
import type { PlannedUpload } from '../plan/restorePlan';
import { awaitConsumerReplicas } from './awaitUploadedReplicas';
import type { RestoreSuccessReply } from './compareRestoredStream';
import { diffValues } from './diffValues';

interface StreamEnd {
  lastSeq: bigint | string;
  messages: number;
}

/** Adds a difference if an open interest stream has accepted messages before its consumers existed. */
export async function withEarlyMessages(
  api: JetStreamApi,
  result: StreamRestoreResult,
  upload: PlannedUpload,
  { state }: RestoreSuccessReply,
): Promise<StreamRestoreResult> {
  if (result.actual === undefined || !findUploadMethod(upload)?.risks.published) return result;
  const { config, summary, source } = upload;
  // A standalone server replies once it has loaded the consumers of the archive.
  const end = api.clustered || source.missingConsumers.length > 0 ? result.actual : state;
  // Another replica can lack a message that the leader has.
  const count =
    (config.num_replicas ?? 1) > 1
      ? countNewMessages(summary, (await readReplicatedEnd(api, upload)) ?? end)
      : countRemovedNewMessages(summary, end);
  if (count === 0) return result;
  // The comparison has failed if the consumers do not explain the missing messages. This is its cause.
  return {
    ...result,
    compared: 'differs',
    differences: [...result.differences, ...diffEarlyMessages('its consumers', count)],
    nextSteps: [
      ...(result.nextSteps ?? []),
      `Stream ${config.name} may have lost up to ${countOf(count, 'acknowledged message')}, from sequence ${summary.lastSeq + 1n} on, ` +
        'because it could not stay closed until its consumers were ready. Publish those that its consumers do not receive again.',
    ],
  };
}

/** Reads a stream once every replica has its consumers, which can be after the comparison. Returns undefined if that fails. */
async function readReplicatedEnd(api: JetStreamApi, upload: PlannedUpload): Promise<StreamEnd | undefined> {
  await awaitConsumerReplicas(api, upload);
  return (await api.streamInfo(upload.config.name).catch(() => undefined))?.state;
}

export function diffEarlyMessages(readers: string, count: number): Difference[] {
  return diffValues('earlyMessages', `the number of messages that arrived before ${readers}`, 0, count);
}

/** Returns an upper bound for the messages that have arrived since `start`, and that the stream no longer has. */
export function countRemovedNewMessages(start: StreamEnd, end: StreamEnd): number {
  const count = countNewMessages(start, end);
  return end.messages < start.messages + count ? count : 0;
}

function countNewMessages(start: StreamEnd, end: StreamEnd): number {
  return Math.max(0, Number(BigInt(end.lastSeq) - BigInt(start.lastSeq)));
}
