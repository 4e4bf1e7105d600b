/** Reports the messages that a stream has accepted before it could keep them, because it could not be uploaded closed. */
import type { Difference, StreamRestoreResult } from '../../../results/runResults';
import { countOf } from '../../../util/text/format';
import { findUploadMethod } from '../plan/chooseUploadMethod';
import type { PlannedUpload } from '../plan/restorePlan';
import type { RestoreSuccessReply } from './compareRestoredStream';
import { diffValues } from './diffValues';

interface StreamEnd {
  lastSeq: bigint | string;
  messages: number;
}

/** Adds a difference if an open interest stream has accepted messages before its consumers existed. */
export function withEarlyMessages(
  result: StreamRestoreResult,
  upload: PlannedUpload,
  { state }: RestoreSuccessReply,
): StreamRestoreResult {
  if (result.actual === undefined || !findUploadMethod(upload)?.risks.published) return result;
  const { config, summary, source, conditions } = upload;
  // A standalone server replies once it has loaded the consumers of the archive.
  const end = conditions?.clustered || source.missingConsumers.length > 0 ? result.actual : state;
  // Another replica can lack a message that the leader has.
  const count = (config.num_replicas ?? 1) > 1 ? countNewMessages(summary, end) : countRemovedNewMessages(summary, end);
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
