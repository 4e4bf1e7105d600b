import type { AccountStreams } from '../../../config/verdict/server/accountStreams';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { optionName } from '../../../util/userTerms';

/**
 * Rejects a stream whose subjects overlap those of another stream, as the server would.
 *
 * @throws BackupError `serverError`
 */
export function checkSubjects(config: StreamConfig, streams: AccountStreams): void {
  const overlap = streams.overlapWith(config);
  if (overlap === undefined) return;
  const text =
    `Stream ${config.name} uses subject ${overlap.subject}, which overlaps ${overlap.taken} of stream ${overlap.stream}. ` +
    `Restore it with other subjects in the option ${optionName('config', 'subjects')}, or change that stream first.`;
  throw new BackupError('serverError', text, { serverCode: 10065 });
}
