import type { StreamConfig } from '../../../model';
import type { Headers } from '../../../nats/messages/publishToStream';
import type { Revision } from '../revisions';

export const ttlHeader = 'Nats-TTL';

/**
 * Returns the headers with which a backed-up revision is written. An application's own headers are kept. The server's
 * headers are dropped, because they describe the original write. Only a key's TTL is kept, if the bucket allows one.
 *
 * @param expected The entry's latest revision on the server, or 0 for none. The server rejects the write if it differs.
 */
export function buildEntryHeaders({ headers, object }: Revision, config: StreamConfig, expected: bigint): Headers {
  const condition = ['Nats-Expected-Last-Subject-Sequence', String(expected)] as const;
  if (object !== undefined) return [['Nats-Rollup', 'sub'], condition];
  const isKept = (name: string) => (name === ttlHeader ? config['allow_msg_ttl'] === true : !/^Nats-/i.test(name));
  return [...headers.filter(([name]) => isKept(name)), condition];
}
