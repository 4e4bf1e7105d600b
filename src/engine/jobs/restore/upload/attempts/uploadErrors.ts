import { withAddress } from '../../../../backupSet/location/s3/downloadArchive';
import { fromPlainError, toPlainError, type PlainError } from '../../../../errors';
import type { StreamInfo } from '../../../../model';
import { isStalledRestore } from '../../../../nats/api/serverTexts';
import type { StreamFigures } from '../../../../results/runResults';
import type { RestoreTaskFailure, RestoreTaskResult } from '../../../../transfer/threads/transferTasks';
import { countOf, withFinalPeriod } from '../../../../util/text/format';
import { stopCreatorAdvice } from '../../../server/emptyStreams';
import { isOutage } from '../../../server/outages';
import type { PlannedUpload } from '../../plan/restorePlan';

/** Returns why an upload failed, without the advice that a retry makes unnecessary. */
export function describeFailure(stream: string, { error }: RestoreTaskFailure): string {
  if (isStalledRestore(error)) return `The server aborted the upload of stream ${stream}, because its disk is slow.`;
  if (isOutage(error)) return `An outage interrupted the upload of stream ${stream}.`;
  if (error.serverText === undefined) return withFinalPeriod(error.message);
  return `The server rejected stream ${stream}: ${withFinalPeriod(error.serverText)}`;
}

/** Adds the cause and the remedy if the stream's name, which was free or freed for this restore, is in use. */
export function explainTakenName(stream: string, error: PlainError): PlainError {
  if (error.code !== 'streamExists') return error;
  const message = `Stream ${stream} already exists, because another client created it after the restore was planned. ${stopCreatorAdvice}`;
  return { ...error, message };
}

export function loadedFromFilesError({ config, state }: StreamInfo, expected: StreamFigures): PlainError {
  const message =
    `Stream ${config.name} was not restored, because the server still had files of a stream with that name and has now ` +
    `loaded them. It may have skipped them at startup; check its log. The stream has ${countOf(state.messages, 'message')} ` +
    `up to sequence ${state.lastSeq}, and the backup has ${expected.messages} up to ${expected.lastSeq}. The stream was kept, ` +
    `but the restore has set its configuration and may have reset its consumers. If it has the messages that you need, keep it and back it up. Otherwise, replace ` +
    `the stream, which takes a safety backup of it first.`;
  return { code: 'streamExists', message };
}

export function canceledError(stream: string): PlainError {
  return { code: 'cancelled', message: `The restore of stream ${stream} was canceled.` };
}

/** Makes the error of an upload name the remote archive instead of its local copy. */
export function withSourceAddress(result: RestoreTaskResult, { source, download }: PlannedUpload): RestoreTaskResult {
  if (result.error === undefined || download === undefined) return result;
  return {
    ...result,
    error: toPlainError(withAddress(fromPlainError(result.error), download.path, source.archivePath)),
  };
}
