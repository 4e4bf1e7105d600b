import { setTimeout as delay } from 'node:timers/promises';
import type { OperationContext } from '../../run/operationContext';
import { acceptsPublishes } from '../../safety/intakeWarnings';
import { hasOnlyOwnAdvisories } from '../../safety/ownAdvisories';
import { withApi, type ServerTarget } from '../../server/withApi';
import { findUploadMethod } from '../plan/chooseUploadMethod';
import type { PlannedStream } from '../plan/restorePlan';

/** Time for which a stream must receive no message. If a slower publisher meets the upload, the result reports that. */
const quietPeriodMs = 1000;

/** Returns why a stream must not be swapped now: it is receiving messages, and its successor could lose the first ones. */
export async function findPublisherObstacle(
  target: ServerTarget,
  { name, upload, awaitedFollowers, unanswered, emptyOriginal }: PlannedStream,
  { signal }: OperationContext,
): Promise<string | undefined> {
  const method = upload && findUploadMethod(upload);
  if (!method || method.isClosed || unanswered || emptyOriginal) return undefined;
  if (!method.risks.published && !(awaitedFollowers && acceptsPublishes(upload.config))) return undefined;
  const isQuiet = await withApi(target, signal, async (api) => {
    const before = await api.streamInfo(name);
    await delay(quietPeriodMs);
    const { lastSeq } = (await api.streamInfo(name)).state;
    return lastSeq === before.state.lastSeq || (await hasOnlyOwnAdvisories(api, before, lastSeq));
  });
  if (isQuiet) return undefined;
  const readers = method.risks.published ? 'consumers' : 'mirrors and sourcing streams';
  return (
    `Stream ${name} is receiving messages, and its ${readers} could miss some, because it cannot stay closed until they are ready. ` +
    'Stop its publishers, then try again.'
  );
}
