import type { StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { toStreamState } from '../../../../nats/api/replies';
import { isCommandLine } from '../../../../util/userTerms';
import { isExactNextSequence } from '../../rewrite/nextSequence';
import { uploadsOf, type PlannedStream, type RestoreRequest } from '../restorePlan';
import { getsNewIdentity } from './planFollowers';

/**
 * Returns the warning for a stream that a server with a domain has lost. No plan can see the streams that copy it from other
 * domains. The text names no stream, so that a front end shows it once.
 */
export function warnOfRemoteFollowers(
  api: JetStreamApi,
  planned: PlannedStream,
  live: StreamInfo | undefined,
  { repairs, nextSequence }: RestoreRequest,
): string[] {
  const [upload] = uploadsOf([planned]);
  if (upload === undefined || planned.renamedFrom !== undefined) return [];
  const saved = toStreamState(planned.merge?.source.state ?? upload.rewritten?.originalState ?? upload.source.state);
  const isLost = live === undefined || live.state.lastSeq < saved.lastSeq || repairs?.get(planned.name)?.isRecreated;
  const risks = [
    !isExactNextSequence(nextSequence) &&
      upload.config.mirror === undefined &&
      `miss new messages unless ${isCommandLine() ? '--next-sequence' : 'the next sequence'} is above their positions`,
    getsNewIdentity(api, upload.summary) &&
      upload.summary.messages > 0 &&
      'repeat restored messages unless you first set opt_start_seq on their sources',
  ].filter(Boolean);
  return isLost && risks.length > 0
    ? [`Mirrors and sourcing streams in other domains can ${risks.join(', and ')}.`]
    : [];
}
