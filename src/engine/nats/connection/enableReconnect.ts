import type { NatsConnection } from 'nats';
import type { NatsConnectionImpl } from 'nats/lib/nats-base-client/internal_mod';
import type { ServerImpl, Servers } from 'nats/lib/nats-base-client/servers';
import { DeadConnectionError } from './connectErrors';

/**
 * Enables reconnecting to all servers of the context and to those that they advertise. The client's own order starts with
 * the lost address and continues with all advertised ones, which can each take a whole timeout if they are internal.
 *
 * @param listed The context's addresses as entries of the client's server list.
 * @param onReconnect Receives the index in `listed`. Not called for any other address.
 */
export function enableReconnect(
  nc: NatsConnection,
  listed: readonly string[],
  connectedIndex: number,
  onReconnect: (index: number) => void,
): void {
  const { protocol, options } = nc as NatsConnectionImpl;
  const { servers } = protocol;
  for (const [index, server] of listed.entries()) if (index !== connectedIndex) servers.addServer(server);
  const selectFirst = servers.selectServer.bind(servers);
  const dialUntilConnected = protocol.dodialLoop.bind(protocol);
  protocol.dodialLoop = async () => {
    const order = orderAddresses(servers, protocol.transport.closeError instanceof DeadConnectionError);
    servers.selectServer = () => {
      const all = servers.getServers();
      const index = all.indexOf(order.next().value as ServerImpl);
      if (index > 0) all.unshift(...all.splice(index, 1));
      return selectFirst();
    };
    await dialUntilConnected();
    const index = listed.indexOf(servers.getCurrentServer().src);
    if (index >= 0) onReconnect(index);
  };
  options.reconnect = true;
}

/**
 * Yields all listed addresses before each advertised one. Ends once the client has closed, which empties its list.
 *
 * @param wasSilent Whether the lost server has stopped replying. It then comes last, because a dial would probably time out.
 * Otherwise it comes first, because the other addresses may lead to other standalone servers.
 */
function* orderAddresses(servers: Servers, wasSilent: boolean): Generator<ServerImpl, undefined> {
  const lost = servers.getCurrentServer();
  const rankOf = (server: ServerImpl) => (server !== lost ? 0 : wasSilent ? 1 : -1);
  const listed = servers.getServers().filter(({ gossiped }) => !gossiped);
  while (servers.length() > 0) {
    yield* listed.toSorted((a, b) => rankOf(a) - rankOf(b));
    // The client moves each selected address to the end of its list.
    const advertised = servers.getServers().find(({ gossiped }) => gossiped);
    if (advertised !== undefined) yield advertised;
  }
}
