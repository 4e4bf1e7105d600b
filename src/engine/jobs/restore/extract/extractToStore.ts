import { join } from 'node:path';
import { AccountStreams } from '../../../config/verdict/server/accountStreams';
import { readFreeDiskBytes } from '../../../disk/freeSpace';
import { BackupError } from '../../../errors';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import { minServerVersionForIndex } from '../../../nats/api/serverRules';
import type { ExtractToStoreResult } from '../../../results/runResults';
import { assertServerStopped } from '../../../serverStore/assertServerStopped';
import { findStore, readAccount, type StoreOwner } from '../../../serverStore/findStore';
import { formatBytes } from '../../../util/text/format';
import { optionName } from '../../../util/userTerms';
import type { OperationContext } from '../../run/operationContext';
import { checkSubjects } from '../checks/checkSubjects';
import type { ExtractToStoreRequest } from './extractRequest';
import { extractStreams } from './extractStreams';

/**
 * Extracts streams of a backup into the data directory of a stopped server, which loads them at startup. Each stream is
 * extracted atomically.
 *
 * @throws BackupError `invalidOption`, `notSupported` or `confirmationRequired` if the directory cannot be used;
 * `notABackup`, `fileAccess`. Errors of individual streams are reported in their results.
 */
export async function extractToStore(
  request: ExtractToStoreRequest,
  ctx: OperationContext,
): Promise<ExtractToStoreResult> {
  const startTime = performance.now();
  const store = await findStore(request.storeDirectory);
  const owner = findRequiredOwner(store.path, store.owner);
  const account = await readAccount(store, request.account);
  const assertStillFree = () => assertServerStopped(store.path, request.confirm);
  await assertStillFree();
  const { indexVersion, encrypted } = account;
  const detectedVersion = indexVersion === undefined ? undefined : minServerVersionForIndex(indexVersion);
  const serverVersion = request.serverVersion ?? detectedVersion;
  for (const text of [
    ...(request.serverVersion === undefined && detectedVersion !== undefined
      ? [
          `The data directory indicates nats-server ${detectedVersion} or later. Use the option ${optionName('serverVersion')} to specify the exact version.`,
        ]
      : []),
    ...(encrypted
      ? ['The server encrypts its streams, but the extracted streams are stored unencrypted until it starts.']
      : []),
  ]) {
    ctx.emit({ kind: 'message', level: 'info', text });
  }
  const streams = new AccountStreams(account.streams);
  let freeBytes = await readFreeDiskBytes(store.path);
  const pathOf = (config: StreamConfig, { uncompressedBytes }: ArchiveSummary) => {
    checkSubjects(config, streams);
    if (uncompressedBytes > freeBytes) throw createDiskFullError(config.name, uncompressedBytes, freeBytes, store.path);
    freeBytes -= uncompressedBytes;
    streams.set(config);
    return join(account.folder, config.name);
  };
  const isNewAccount = !store.accounts.includes(request.account);
  const destination = {
    as: 'folder' as const,
    pathOf,
    assertStillFree,
    ...(owner === undefined ? {} : { owner }),
    ...(isNewAccount ? { topmost: join(store.path, request.account) } : {}),
  };
  const versionedRequest = { ...request, ...(serverVersion === undefined ? {} : { serverVersion }) };
  const extracted = await extractStreams(versionedRequest, destination, ctx);
  const directories = extracted.streams.flatMap(({ path }) => path ?? []);
  return { directories, ...extracted, seconds: (performance.now() - startTime) / 1000 };
}

/**
 * Determines whether the extracted files need a different owner. They must belong to the user that runs the server, and
 * only root can assign them to another user.
 *
 * @returns The owner of the data directory, or undefined if ownership does not need to change.
 * @throws BackupError `fileAccess` if the directory belongs to another user and this process is not root
 */
function findRequiredOwner(store: string, owner: StoreOwner): StoreOwner | undefined {
  const currentUid = process.getuid?.();
  if (currentUid === undefined || currentUid === owner.uid) return undefined;
  if (currentUid === 0) return owner;
  const text =
    `${store} belongs to user ${owner.uid}, but this process runs as user ${currentUid}, so the server could not read the ` +
    `extracted files. Extract as that user or as root, or export the streams as files and unpack them there.`;
  throw new BackupError('fileAccess', text, { option: 'storeDirectory' });
}

function createDiskFullError(stream: string, required: number, freeBytes: number, store: string): BackupError {
  const text =
    `Not enough disk space: stream ${stream} needs ${formatBytes(required)}, but ${store} has only ` +
    `${formatBytes(freeBytes)} free. Free some space.`;
  return new BackupError('diskFull', text);
}
