import { ArchivedBucket } from '../archivedBucket';
import { BucketScan, toRawMessage } from '../bucketScan';
import {
  readRevisions,
  toHashedRevision,
  type BucketSource,
  type HashedRevision,
  type MessageRequest,
} from '../revisions';
import { packRevision, revisionBytes, unpackRevision } from './packedEntries';
import type { WritableBucket } from './writableBucket';

/** Returns the server's latest revisions of some entries, by ID. */
type ReadLive = (requests: readonly MessageRequest[]) => Promise<Map<string, HashedRevision>>;

const hashBytes = 32;
/** Upper bound in bytes for the header that makes a write conditional. */
const conditionBytes = 100;

/**
 * Returns a function that reads the server's latest revisions of a backup's entries. For many keys, it reads the bucket once, and keeps
 * 78 bytes for each key. A revision that is outdated by the time of its write fails the condition of that write.
 *
 * @param advance Throws if the task is canceled.
 */
export async function openLiveKeys(
  backup: BucketSource,
  { server, sizeLimit }: WritableBucket,
  keys: number,
  advance: (bytes: number) => void,
): Promise<ReadLive> {
  const requestEach: ReadLive = (requests) => readRevisions(server, requests);
  if (!(backup instanceof ArchivedBucket)) return requestEach;
  const { firstSeq, lastSeq, messages } = server.info.state;
  await using scan = await BucketScan.open(server, { firstSeq, messages, keys });
  if (scan === undefined) return requestEach;
  const { table } = backup;
  const records = Buffer.alloc(table.ids.length * revisionBytes);
  const hashes = Buffer.alloc(table.ids.length * hashBytes);
  /** 1 for a key that is so large that its headers decide whether it can be written again. */
  const needsHeaders = new Uint8Array(table.ids.length);
  let count = 0;
  let highestSeq = 0n;
  for (let batch = await scan.read(); batch.length > 0; batch = await scan.read()) {
    advance(0);
    count += batch.length;
    // The publishers are about as fast as the scan.
    if (count > 2 * messages + keys) return requestEach;
    highestSeq = batch.at(-1)!.seq;
    for (const message of batch.map(toRawMessage)) {
      const { id, entry, bodySha256 } = toHashedRevision(server, message);
      const index = message.subject.startsWith(server.subjects.entryPrefix) ? table.indexOf(id) : -1;
      if (index === -1) continue;
      packRevision(records, index * revisionBytes, entry);
      hashes.write(bodySha256, index * hashBytes, 'hex');
      needsHeaders[index] = Number(2 * message.headers.length + entry.size + conditionBytes > sizeLimit.bytes);
    }
  }
  const isBehindLeader = count < messages || (messages > 0 && highestSeq < lastSeq);
  if (scan.hasFailed || isBehindLeader) return requestEach;
  return async (requests) => {
    const scanned = new Map<string, HashedRevision>();
    const others = requests.filter(({ id }) => {
      const index = table.indexOf(id);
      if (index === -1 || needsHeaders[index] === 1) return true;
      const entry = unpackRevision(records, index * revisionBytes, id);
      const at = index * hashBytes;
      if (entry) scanned.set(id, { id, entry, headers: [], bodySha256: hashes.toString('hex', at, at + hashBytes) });
      return false;
    });
    for (const [id, revision] of await requestEach(others)) scanned.set(id, revision);
    return scanned;
  };
}
