import { isSourcingConsumer } from '../../../config/names/serverOwned';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { probeSubjectSwap } from '../../safety/intakeWarnings';
import { orFalseWithoutReply } from '../../safety/swapObstacles';
import { copiesMessages, findRelaxedLimits } from '../checks/findRelaxedLimits';
import type { PreparedStream } from './prepareUpload';

/**
 * Keeps the retention of an interest stream for its upload if the user may not update the stream. The temporary retention is a
 * precaution, which would otherwise become permanent. The comparison reports any message that it would have saved.
 */
export async function probeRetention(api: JetStreamApi, prepared: PreparedStream): Promise<PreparedStream> {
  if (!('upload' in prepared)) return prepared;
  const { config, summary, source } = prepared.upload;
  // The retention depends on which of the omitted consumers the plan can add to the archive later.
  const mayBeRelaxed =
    ((api.clustered || copiesMessages(config)) &&
      config.retention === 'interest' &&
      source.missingConsumers.length > 0) ||
    findRelaxedLimits({ ...prepared.upload, missingConsumers: [] }, api).some(({ field }) => field === 'retention');
  if (!mayBeRelaxed) return prepared;
  // Such an upload would lose messages that its consumers have not received yet.
  const isFollowed = summary.consumers.some((each) => isSourcingConsumer(each.config));
  if (!api.clustered && summary.format === 'v1' && isFollowed) return prepared;
  const mayUpdate = await orFalseWithoutReply(
    async () => (await probeSubjectSwap(api, config))?.code !== 'permissionDenied',
  );
  return mayUpdate ? prepared : { ...prepared, upload: { ...prepared.upload, keepsRetention: true } };
}
