import { effectiveSubjects } from '../../../config/names/subjects';
import type { AccountStreams } from '../../../config/verdict/server/accountStreams';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import { createCorrectedStep } from '../../../nextStep';
import { optionName } from '../../../util/userTerms';

/**
 * Rejects a stream whose subjects overlap those of another stream, as the server would.
 *
 * @param isRepair Whether to offer the step that restores the stream with its remaining subjects.
 * @throws BackupError `serverError`
 */
export function checkSubjects(config: StreamConfig, streams: AccountStreams, isRepair = false): void {
  const overlap = streams.overlapWith(config);
  if (overlap === undefined) return;
  const text =
    `Stream ${config.name} uses subject ${overlap.subject}, which overlaps ${overlap.taken} of stream ${overlap.stream}. ` +
    `Restore it with other subjects in the option ${optionName('config', 'subjects')}, or change that stream first.`;
  const subjects = effectiveSubjects(streams.omitTakenSubjects(config));
  const canCorrect = isRepair && streams.overlapWith({ ...config, subjects }) === undefined;
  const steps = [createCorrectedStep(config.name, JSON.stringify({ subjects }))];
  throw new BackupError('serverError', text, { serverCode: serverCodes.subjectsOverlap, ...(canCorrect && { steps }) });
}
