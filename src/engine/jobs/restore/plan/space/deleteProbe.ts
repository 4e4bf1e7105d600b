import { messageOf, toBackupError } from '../../../../errors';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import type { Emit } from '../../../../progress';
import { neverAborted } from '../../../../util/async/abort';
import { outageTimeoutsMs } from '../../../server/outages';
import { retryWhileUnavailable, withApi } from '../../../server/withApi';

/** Deletes a stream that has tested a cluster, if necessary on a new connection. Warns if it may remain. Never throws. */
export async function deleteProbe(api: JetStreamApi, name: string, emit: Emit): Promise<void> {
  const deleteWith = async (each: JetStreamApi) => {
    await each.deleteStream(name).catch((error: unknown) => {
      if (toBackupError(error).code !== 'streamNotFound') throw error;
    });
  };
  const target = { settings: api.connection.settings, serverAwayMs: outageTimeoutsMs.nextStream };
  const description = `The temporary stream ${name} will be deleted`;
  try {
    await deleteWith(api).catch(() =>
      retryWhileUnavailable(target, description, emit, () => withApi(target, neverAborted, deleteWith)),
    );
  } catch (error) {
    const text = `The temporary stream ${name} may remain, and reserves storage. ${messageOf(error)} Delete it with: nats stream rm ${name}`;
    emit({ kind: 'message', level: 'warning', text });
  }
}
