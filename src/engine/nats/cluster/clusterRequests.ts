import type { ServerConnection } from '../connection/serverConnection';
import { sendChangeRequest } from '../api/apiRequest';
import type { JsonObject } from '../../model';

/** Timeout for removing a peer. The meta leader replies only after it has reassigned every affected stream. */
const removalTimeoutMs = 30_000;

/**
 * The Raft group of a stream or consumer. Without a stream it is the meta group, whose leader only the system account
 * can step down.
 */
export interface RaftGroupTarget {
  stream?: string;
  consumer?: string;
}

/**
 * Removes a peer from a stream. Another server replaces it.
 *
 * @param peer Name or ID of the server.
 * @throws BackupError as {@link sendChangeRequest}; `serverError` with 10040 if the server has no replica of the stream, or
 * with 10075 if no replacement is available (up to 2.14 the peer is removed anyway)
 */
export async function removeStreamPeer(connection: ServerConnection, stream: string, peer: string): Promise<void> {
  const operation = `Removing peer ${peer} from stream ${stream}`;
  await sendChangeRequest(connection, ['STREAM', 'PEER', 'REMOVE', stream], operation, { peer }, removalTimeoutMs);
}

/**
 * Removes a server from the meta group, and therefore from every stream of every account. Streams that exist only on
 * that server are recreated empty on another one.
 *
 * @param connection A system account connection.
 * @throws BackupError as {@link sendChangeRequest}; `serverError` with 10044 if the server is not in the group
 */
export async function removeServer(connection: ServerConnection, peer: string, peerId: string): Promise<void> {
  await sendChangeRequest(
    connection,
    ['SERVER', 'REMOVE'],
    `Removing peer ${peer} from the cluster`,
    { peer: '', peer_id: peerId },
    removalTimeoutMs,
  );
}

/**
 * Makes a leader step down, which triggers an election.
 *
 * @param preferredLeader Name of the preferred new leader (2.11+).
 * @throws BackupError as {@link sendChangeRequest}
 */
export async function stepDown(
  connection: ServerConnection,
  { stream, consumer }: RaftGroupTarget,
  preferredLeader?: string,
): Promise<void> {
  const groupTokens = stream === undefined ? ['META'] : consumer === undefined ? ['STREAM'] : ['CONSUMER'];
  const names = [stream, consumer].flatMap((name) => name ?? []);
  const body: JsonObject | undefined =
    preferredLeader === undefined ? undefined : { placement: { preferred: preferredLeader } };
  await sendChangeRequest(
    connection,
    [...groupTokens, 'LEADER', 'STEPDOWN', ...names],
    'Stepping down the leader',
    body,
    10_000,
  );
}
