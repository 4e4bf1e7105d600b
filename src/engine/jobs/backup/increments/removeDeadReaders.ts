import { isBackupError, messageOf } from '../../../errors';
import { serverCodes } from '../../../nats/api/apiRequest';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { deleteTemporaryConsumer } from '../../../nats/stream/temporaryConsumer';
import { inParallel } from '../../../util/async/inParallel';
import type { DataBackupRun } from '../backupRequest';
import type { ListedStream } from '../buildBackupManifest';
import { mayRejectSnapshot } from '../mayRejectSnapshot';
import { findAccessObstacle } from './planIncrement';

/** Maximum number of streams handled concurrently. Most of the time is spent waiting for replies that do not come. */
const maxConcurrentStreams = 64;

/**
 * Deletes the temporary consumers that no longer respond, from the streams on which the run may create such consumers
 * itself. Only the server that hosts a consumer lets it expire, so it stays assigned while that server is down. It then
 * takes a consumer slot, delays every listing by 4 seconds, and fails snapshots with consumers on 2.15. Never throws.
 */
export async function removeDeadReaders(run: DataBackupRun, backups: readonly ListedStream[]): Promise<void> {
  const { api, request } = run;
  if (!api.clustered || request.safety !== undefined || findAccessObstacle(run) !== undefined) return;
  const mayRead = ({ info }: ListedStream) =>
    request.incremental === true || (request.memoryStreams !== false && mayRejectSnapshot(api, info));
  await inParallel(backups.filter(mayRead), maxConcurrentStreams, async ({ info: { config }, unresponsiveReaders }) => {
    const listing = request.consumers
      ? { unresponsiveReaders }
      : await api.readConsumerListing(config.name).catch(() => undefined);
    await Promise.all((listing?.unresponsiveReaders ?? []).map((name) => removeIfDead(run, config.name, name)));
  });
}

async function removeIfDead({ api, emit, signal }: DataBackupRun, stream: string, name: string): Promise<void> {
  if (!(await isStillUnresponsive(api, stream, name))) return;
  await deleteTemporaryConsumer(api.connection, stream, name);
  // A deletion gets no reply until the cluster has declared the consumer's server offline, so check its effect.
  const problem = await api
    .listConsumerNames(stream)
    .then((names) => (names.includes(name) ? 'It is still assigned.' : undefined), messageOf);
  if (signal.aborted) return;
  const reader = `the unresponsive temporary consumer ${name} that an earlier backup left on stream ${stream}`;
  if (problem === undefined) emit({ kind: 'message', level: 'info', text: `Removed ${reader}.` });
  else emit({ kind: 'message', level: 'warning', text: `Could not remove ${reader}. ${problem}` });
}

/** Checks a consumer again, because a listing also gets no response from one that another backup is just creating. */
async function isStillUnresponsive(api: JetStreamApi, stream: string, name: string): Promise<boolean> {
  try {
    return (await api.findConsumer(stream, name)) === undefined;
  } catch (error) {
    return isBackupError(error) && (error.code === 'timeout' || error.serverCode === serverCodes.consumerOffline);
  }
}
