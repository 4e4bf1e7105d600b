import type { StreamHints } from '../../../backupSet/configuration/inferConsumerStreams';
import { isBackupError } from '../../../errors';
import type { ConnectionSettings, StreamConfig } from '../../../model';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { checkStreamNames } from '../../../util/existingName';
import { connectForRun } from '../../server/connectForRun';

/** The members of a request that determine the streams of consumer files. */
export interface StreamHintRequest extends Omit<StreamHints, 'listServerStreams' | 'listServerConsumers'> {
  /** The server that the files are meant for. */
  settings?: ConnectionSettings | undefined;
}

/**
 * Returns the hints of a request. The server's streams are listed on first use, and only once.
 *
 * @throws BackupError `invalidOption` if a chosen stream has an invalid name.
 */
export function createStreamHints(
  { settings, root, consumerStreams, defaultStream }: StreamHintRequest,
  signal: AbortSignal,
): StreamHints {
  for (const stream of [defaultStream, ...Object.values(consumerStreams ?? {})])
    if (stream !== undefined) checkStreamNames([stream]);
  let listing: Promise<StreamConfig[]> | undefined;
  const listServerStreams = settings && (() => (listing ??= listStreamConfigs(settings, signal)));
  return { root, consumerStreams, defaultStream, listServerStreams };
}

async function listStreamConfigs(settings: ConnectionSettings, signal: AbortSignal): Promise<StreamConfig[]> {
  const connection = await connectForRun(settings, signal);
  try {
    const { streams } = await (await JetStreamApi.open(connection)).listStreams();
    return streams.map(({ config }) => config);
  } catch (error) {
    // A user who may not list the streams can still compare single ones.
    if (isBackupError(error) && error.code === 'permissionDenied') return [];
    throw error;
  } finally {
    await connection.close();
  }
}
