import type { AccountIdentity } from '../../model';
import type { ServerConnection } from '../connection/serverConnection';
import { parseSubject, appendSubjectTokens } from '../connection/subject';
import { readReply } from '../api/apiRequest';
import { collectReplies } from '../api/collectReplies';
import { listOf, objectOf, textOf } from '../api/replies';

const replyTimeoutMs = 2000;

/** Account of every client on a server without configured accounts. CONNZ omits its name. */
const globalAccount = '$G';

/**
 * Looks up a client connection through the system account, by server id and client id. Unlike `$SYS.REQ.USER.INFO`, this
 * works before 2.10 and for users who may not publish to `$SYS`.
 *
 * @returns the id of the client's account; undefined if the system connection cannot query the client's server
 */
export async function findClientAccount(
  system: ServerConnection,
  client: ServerConnection,
): Promise<string | undefined> {
  try {
    const { serverId, clientId } = client.info;
    if (clientId === undefined) return undefined;
    const subject = appendSubjectTokens(parseSubject('$SYS.REQ.SERVER'), serverId, 'CONNZ');
    const reply = await system.request(subject, JSON.stringify({ cid: clientId, auth: true }), replyTimeoutMs);
    const [connectionInfo] = listOf(objectOf(readReply(reply, 'Looking up a connection')['data'])['connections']);
    return connectionInfo === undefined ? undefined : textOf(objectOf(connectionInfo)['account']) || globalAccount;
  } catch {
    return undefined;
  }
}

/**
 * Reads the user's account from the connected server.
 *
 * @returns Undefined before 2.10, or if the user lacks permission for the request.
 */
export async function readUserAccount(connection: ServerConnection): Promise<AccountIdentity | undefined> {
  try {
    const reply = await connection.request(parseSubject('$SYS.REQ.USER.INFO'), '', replyTimeoutMs);
    const { server, data } = readReply(reply, "Reading the user's account");
    const id = textOf(objectOf(data)['account']);
    const name = textOf(objectOf(data)['account_name']);
    // The request can also cross a leaf node connection, which leads to another account.
    if (id === '' || objectOf(server)['id'] !== connection.info.serverId) return undefined;
    return { id, ...(name !== '' && { name }) };
  } catch {
    return undefined;
  }
}

/** A JetStream server that a client reaches, possibly across a leaf connection. */
interface ReachableServer {
  id: string;
  name: string;
  cluster: string;
  tags: string[];
  /** ID of the client's account on that server. A leaf connection can join accounts with different IDs. */
  account: string;
}

/**
 * Finds the JetStream servers of a domain that reply to an ordinary user.
 *
 * @returns an empty list if the user may not send the request
 */
export async function findReachableServers(client: ServerConnection, domain: string): Promise<ReachableServer[]> {
  const servers: ReachableServer[] = [];
  const request = { include_unused: true };
  try {
    for await (const reply of collectReplies(
      client,
      '$SYS.REQ.ACCOUNT.PING.STATZ',
      request,
      () => servers.length > 0,
    )) {
      const server = objectOf(reply['server']);
      const [statistics] = listOf(objectOf(reply['data'])['account_statz']);
      if (statistics === undefined || server['jetstream'] !== true || textOf(server['domain']) !== domain) continue;
      servers.push({
        id: textOf(server['id']),
        name: textOf(server['name']),
        cluster: textOf(server['cluster']),
        tags: listOf(server['tags']).map(textOf),
        account: textOf(objectOf(statistics)['acc']),
      });
    }
    return servers;
  } catch {
    return [];
  }
}
