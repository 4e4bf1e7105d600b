import { effectiveSubjects } from '../../../config/names/subjects';
import { BackupError, messageOf, toBackupError } from '../../../errors';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { AppliedChange } from '../../../results/configurationResults';
import { inParallel } from '../../../util/async/inParallel';
import type { PlannedConfiguration } from '../plan/plan';
import { indexReceivers } from '../plan/subjectHandover';

/** Returns each moved subject to its previous stream if the receiving stream has failed, even after a cancellation. */
export async function returnSubjects(
  api: JetStreamApi,
  items: readonly PlannedConfiguration[],
  applied: ReadonlyMap<PlannedConfiguration, AppliedChange>,
  fail: (item: PlannedConfiguration, error: BackupError) => void,
): Promise<void> {
  const streams = items.filter(({ change }) => change.kind === 'stream');
  const unapplied = streams.filter((item) => !applied.has(item));
  if (unapplied.length === 0) return;
  const findReceivers = await indexReceivers(unapplied);
  await inParallel(
    streams.filter((item) => applied.has(item)),
    maxConcurrentApiRequests,
    async (item) => {
      const { stream } = item.change;
      for (const { stream: receiver, subjects } of findReceivers(item)) {
        const list = subjects.join(', ');
        try {
          const { config } = await api.streamInfo(stream);
          await api.updateStream({ ...config, subjects: [...effectiveSubjects(config), ...subjects] });
          const text = `Stream ${stream} was updated but keeps ${list}, because stream ${receiver} was not applied.`;
          fail(item, new BackupError('changedMeanwhile', text));
        } catch (error) {
          const text = `Messages on ${list} may no longer be stored, because stream ${receiver} was not applied and stream ${stream} could not take the subjects back. ${messageOf(error)}`;
          fail(item, new BackupError(toBackupError(error).code, text));
        }
      }
    },
  );
}
