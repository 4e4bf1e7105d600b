import { isBackupError, type BackupError } from '../../../errors';
import type { AccountInfo, StreamListing } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { inParallel } from '../../../util/async/inParallel';
import type { OperationContext } from '../../run/operationContext';
import { leaderlessStreamError } from '../../server/findAssignedStream';
import { listAfterElections, type ListedAccount } from './listAfterElections';

/** The state of the account that a restore plan is checked against. */
export interface RestoreTarget extends ListedAccount {
  /** Warnings about the checks that the user has no permission for. */
  unchecked: string[];
  /** True if the user may not list streams, so that `listing` has only the named streams. */
  isUnlisted?: true;
}

/** Stand-in for an account that cannot be read. It rejects nothing, which leaves the decision to the server. */
const unlimitedAccount: AccountInfo = {
  memory: 0,
  storage: 0,
  streams: 0,
  consumers: 0,
  apiLevel: 0,
  limits: {
    maxMemory: -1,
    maxStorage: -1,
    maxStreams: -1,
    maxConsumers: -1,
    maxAckPending: -1,
    maxMemoryStreamBytes: -1,
    maxStorageStreamBytes: -1,
    maxBytesRequired: false,
  },
};

/**
 * Reads the account and its streams. If the user may not read the account or list its streams, continues with what
 * the user may read. A plan that deletes an existing stream never skips a check.
 *
 * @param restored Names that the streams are restored under.
 * @param origins Names of the streams that they mirror or source.
 * @throws BackupError as {@link listAfterElections}.
 */
export async function readTarget(
  api: JetStreamApi,
  { restored, origins }: { restored: readonly string[]; origins: readonly string[] },
  toReplace: ReadonlySet<string>,
  { signal, wave }: OperationContext,
): Promise<RestoreTarget> {
  // A stream that is missing or has no leader needs the full listing, which also reports any lasting error.
  const refreshed =
    wave && toReplace.size > 0 && (await refreshListing(api, wave.listing, restored).catch(() => undefined));
  if (refreshed) return refreshed;
  const listed = await orDenial(listAfterElections(api, toReplace, signal));
  if (!isBackupError(listed)) return { ...listed, unchecked: [] };
  const [account, listing] = await Promise.all([orDenial(api.accountInfo()), orDenial(api.listStreams())]);
  const readable = isBackupError(listing) ? await readNamedStreams(api, restored, origins) : listing;
  const existing = [...readable.streams.map(({ config }) => config.name), ...readable.missing];
  if (existing.some((name) => toReplace.has(name))) throw listed;
  return {
    account: isBackupError(account) ? unlimitedAccount : account,
    listing: readable,
    unreachable: new Map(),
    ...(isBackupError(listing) && { isUnlisted: true }),
    unchecked: [
      ...(isBackupError(account) ? [describeUncheckedAccount(api, account)] : []),
      ...(isBackupError(listing) ? [describeUncheckedStreams(listing)] : []),
    ],
  };
}

/** Reads the account and the named streams again. Returns undefined if one of them has no leader. */
async function refreshListing(
  api: JetStreamApi,
  listing: StreamListing,
  names: readonly string[],
): Promise<RestoreTarget | undefined> {
  const [account, ...current] = await Promise.all([api.accountInfo(), ...names.map((name) => api.streamInfo(name))]);
  if (current.some((info) => leaderlessStreamError(info) !== undefined)) return undefined;
  const streams = [...current, ...listing.streams.filter(({ config }) => !names.includes(config.name))];
  return { account, listing: { ...listing, streams }, unreachable: new Map(), unchecked: [] };
}

async function readNamedStreams(
  api: JetStreamApi,
  restored: readonly string[],
  origins: readonly string[],
): Promise<StreamListing> {
  const required = new Set(restored);
  const found = await inParallel([...new Set([...restored, ...origins])], maxConcurrentApiRequests, async (name) => {
    const info = await (required.has(name) ? api.findStream(name) : orDenial(api.findStream(name)));
    return info === undefined || isBackupError(info) ? [] : [info];
  });
  return { streams: found.flat(), missing: [], offline: [] };
}

function describeUncheckedAccount({ isHandledLocally, rules }: JetStreamApi, { message }: BackupError): string {
  const version = isHandledLocally ? '' : ` The server's version is unknown, and is assumed to be ${rules.version}.`;
  return `The account's limits were not checked, so the server may still reject the stream.${version} ${message}`;
}

function describeUncheckedStreams({ message }: BackupError): string {
  return `The account's other streams were not checked for overlapping subjects, mirrors or sources. ${message}`;
}
