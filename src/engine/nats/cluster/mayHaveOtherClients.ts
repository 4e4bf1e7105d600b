import { readReply } from '../api/apiRequest';
import { listOf, objectOf } from '../api/replies';
import { clientName } from '../connection/connect';
import type { ServerConnection } from '../connection/serverConnection';
import { parseSubject } from '../connection/subject';

const replyTimeoutMs = 2000;

/** Returns false only if a standalone server reports that no other program and no leaf node is connected to the user's account. */
export async function mayHaveOtherClients(connection: ServerConnection): Promise<boolean> {
  try {
    const reply = await connection.request(parseSubject('$SYS.REQ.ACCOUNT.PING.CONNZ'), '', replyTimeoutMs);
    const { server, data } = readReply(reply, 'Listing the connections');
    const isFromThisServer = objectOf(server)['id'] === connection.info.serverId;
    return (
      !isFromThisServer || listOf(objectOf(data)['connections']).some((each) => objectOf(each)['name'] !== clientName)
    );
  } catch {
    return true;
  }
}
