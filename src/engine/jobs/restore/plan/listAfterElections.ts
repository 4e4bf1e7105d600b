import type { AccountInfo, StreamListing } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { inParallel } from '../../../util/async/inParallel';
import { retry } from '../../../util/async/retry';
import { isMetaLeaderMissing, leaderlessStreamError } from '../../server/findAssignedStream';
import {
  awaitStreamLeader,
  electionTimeoutMs,
  isUnreachable,
  type UnreachableStream,
} from '../../server/streamAvailability';

const retryDelayMs = 500;

/** The account information and stream listing that a restore plan is based on. */
export interface ListedAccount {
  account: AccountInfo;
  listing: StreamListing;
  /** Streams to be replaced that still had no leader after the wait, by name. */
  unreachable: ReadonlyMap<string, UnreachableStream>;
}

/**
 * Lists an account's streams, and waits for the leader elections of the streams that are to be replaced. During an
 * election a stream is listed under `missing` although its replicas are running, so the listing alone must never lead
 * to a deletion.
 *
 * @throws BackupError `cancelled`, or any error of `listStreams`.
 */
export async function listAfterElections(
  api: JetStreamApi,
  toReplace: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<ListedAccount> {
  const [account, listing] = await listWithMetaLeader(api, api.clustered && toReplace.size > 0, signal);
  const keptOffline = { ...listing.keptOffline };
  // A stream that has had no leader for a while can still be listed, because one of its replicas replies instead.
  const withoutLeader = listing.streams.filter(
    (info) => toReplace.has(info.config.name) && leaderlessStreamError(info) !== undefined,
  );
  const streams = listing.streams.filter((info) => !withoutLeader.includes(info));
  const missing = new Set([...listing.missing, ...withoutLeader.map(({ config }) => config.name)]);
  const unreachable = new Map<string, UnreachableStream>();
  const waiting = [...missing].filter((name) => toReplace.has(name) && !Object.hasOwn(keptOffline, name));
  const deadline = performance.now() + electionTimeoutMs;
  await inParallel(waiting, maxConcurrentApiRequests, async (name) => {
    const found = await awaitStreamLeader(api, name, signal, deadline);
    if (isUnreachable(found)) unreachable.set(name, found);
    else if (found.kind === 'keptOffline') keptOffline[name] = found.reason;
    else missing.delete(name);
    if (found.kind === 'available') streams.push(found.info);
  });
  const offline = [...listing.offline, ...withoutLeader].filter(({ config }) => missing.has(config.name));
  return { account, listing: { ...listing, streams, missing: [...missing], offline, keptOffline }, unreachable };
}

/**
 * Reads the account information and stream listing, optionally waiting for a meta leader. A lost stream leader may also
 * have been the meta leader, without which streams cannot be listed.
 */
async function listWithMetaLeader(
  api: JetStreamApi,
  shouldWait: boolean,
  signal: AbortSignal,
): Promise<[AccountInfo, StreamListing]> {
  const deadline = performance.now() + electionTimeoutMs;
  return await retry(() => Promise.all([api.accountInfo(), api.listStreams()]), {
    delayMs: retryDelayMs,
    abort: { signal, what: 'Listing the streams' },
    shouldRetry: (error) => shouldWait && isMetaLeaderMissing(error) && performance.now() < deadline,
  });
}
