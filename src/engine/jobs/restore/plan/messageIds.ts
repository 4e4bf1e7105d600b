/** Up to 2.15.2, a server does not rebuild the duplicate window from a V2 archive. It does from a V1 copy. */
import { formatDuration } from '../../../util/text/format';
import { hasNote } from '../../run/planNotes';
import { reservedBytesOf } from '../checks/listUploadVariants';
import { findUploadMethod } from './chooseUploadMethod';
import { hasEquivalentV1, type UploadedStream } from './copyUpload';
import type { PlannedStream, PlannedUpload } from './restorePlan';

/** The server's default for `duplicate_window`, in nanoseconds. */
const defaultDuplicateWindowNs = 120_000_000_000;

/** Returns whether a stream is uploaded as a V1 copy, so that it keeps its message IDs. */
export function isConvertedForMessageIds(planned: UploadedStream): boolean {
  const { upload } = planned;
  const { clustered, isUpdateDenied } = upload.conditions ?? {};
  if (describeForgottenMessageIds(upload).length === 0 || !hasEquivalentV1(planned) || isUpdateDenied) return false;
  // A V1 upload deletes the files that a standalone server has skipped, and can exceed a cluster's room on top of `max_bytes`.
  return clustered
    ? reservedBytesOf(upload.config) === 0 || findUploadMethod(upload)?.isClosed === true
    : !hasNote(planned, 'storedFiles');
}

/** Returns the plan's warning for a stream that will forget message IDs. */
export function warnOfForgottenMessageIds(planned: PlannedStream): string[] {
  const { upload } = planned;
  return !upload || isConvertedForMessageIds({ ...planned, upload }) ? [] : describeForgottenMessageIds(upload);
}

/** Returns a warning if the server forgets message IDs of this archive that are still inside the stream's duplicate window. */
export function describeForgottenMessageIds({ config, summary, conditions }: PlannedUpload): string[] {
  const { lastMessageIdTime } = summary;
  // Clients cannot publish to a mirror.
  if (!conditions?.rules.v2RestoreForgetsMessageIds || lastMessageIdTime === undefined || config.mirror) return [];
  const duplicateWindowNs = Number(config['duplicate_window'] ?? 0) || defaultDuplicateWindowNs;
  if (lastMessageIdTime + duplicateWindowNs / 1e6 <= Date.now()) return [];
  return [
    `A publisher's retry may be stored twice: the backup has message IDs (Nats-Msg-Id) inside the duplicate window of ` +
      `${formatDuration(duplicateWindowNs)}, and nats-server ${conditions.rules.version} does not restore them. Do not resend these ` +
      `messages, or restore to nats-server 2.15.3 or later.`,
  ];
}
