import { basename, relative } from 'node:path';
import { readFileOrPipe, UnusableFileError } from '../../../disk/readFileOrPipe';
import { resolveLinks } from '../../../disk/resolveLinks';
import { BackupError } from '../../../errors';
import { detectFolderUsage } from '../../../serverStore/assertServerStopped';
import { findStoredStreams, type StreamFolderLocation } from '../../../serverStore/salvage/findStoredStreams';
import { readStreamName } from '../../../serverStore/salvage/readStreamName';
import type { StreamAccess } from '../../../serverStore/salvage/streamFiles';
import { isWithin } from '../../../storage/address';
import { throwIfAborted } from '../../../util/async/abort';
import { isFenceName } from '../../../util/fenceName';
import { isStreamSelected, type StreamSelection } from '../../../util/streamSelection';
import { decodeText, EncodingError } from '../../../util/text/decodeText';
import { joinNames } from '../../../util/text/format';
import { optionName } from '../../../util/userTerms';
import type { OperationContext } from '../../run/operationContext';
import { reportUnmatchedSelection } from '../../run/reportUnmatchedSelection';

export interface SalvageRequest extends StreamSelection {
  /** Absolute path of a folder with a server's store at any depth, of one stream's folder, or of a tar file of either. */
  source: string;
  /** Absolute path or `s3://` address of the backup location. The set is created in `<backupFolder>/<context>/<UTC time>`. */
  backupFolder: string;
  /** Name of the backups that the set is added to. */
  context: string;
  /** Required if several accounts have selected streams, except in a dry run, and for an encrypted folder outside a store. */
  account?: string | undefined;
  /** Absolute path of a file or pipe with the server's JetStream key. */
  storeKeyFile?: string | undefined;
  /** Absolute path of a configuration file or folder, for the streams whose own configuration is unreadable. */
  config?: string | undefined;
  /** Whether to only report the streams and their damage. Default: false. */
  dryRun?: boolean | undefined;
  toolVersion: string;
}

const maxKeyBytes = 64 * 1024;
/** Number of stores or streams that an error names. */
const maxNamed = 5;

export interface StoredStream extends StreamAccess {
  account: string | undefined;
  /** Whether the stream's `meta.inf` is known to be intact. */
  hasConfiguration: boolean;
}

interface StoredStreams {
  accounts: string[];
  selected: StoredStream[];
  /** Sentences about the folders that could not be searched. */
  problems: string[];
  hasRaftLogs: boolean;
}

/**
 * Finds the streams that a request selects in a folder, and checks that they can be salvaged into one set.
 *
 * @param configuredNames The streams in the request's configuration. A single one names a renamed folder.
 * @throws BackupError `invalidOption`, `streamNotFound`, `fileAccess`, `cancelled`
 */
export async function selectStoredStreams(
  root: string,
  request: SalvageRequest,
  configuredNames: readonly string[],
  { signal, emit }: OperationContext,
): Promise<StoredStreams> {
  const { streams: found, problems, hasRaftLogs } = await findStoredStreams(root, signal);
  await assertSingleStoppedStore(found, request, root, problems);
  const accounts = [...new Set(found.flatMap(({ store }) => store?.account ?? []))].sort();
  const serverKey = await readServerKey(request, signal);
  const all: StoredStream[] = [];
  for (const { folder, store } of found) {
    throwIfAborted(signal, 'The salvage');
    const account = store?.account ?? request.account;
    if (account !== (request.account ?? account)) continue;
    // `$G` is the account of a server without configured accounts.
    const encryption = serverKey === undefined ? undefined : { serverKey, account: account ?? '$G' };
    const name = await readStreamName(folder);
    const givenName =
      store === undefined && found.length === 1 && configuredNames.length === 1 ? configuredNames[0] : undefined;
    all.push({
      folder,
      encryption,
      account,
      stream: name ?? givenName ?? basename(folder),
      hasConfiguration: name !== undefined,
    });
  }
  if (all.length === 0) {
    const text = `${request.source} has no streams of account ${request.account}. Its accounts are ${joinNames(accounts)}.`;
    throw new BackupError('invalidOption', text, { option: 'account' });
  }
  const selected = all.filter(({ stream }) => isStreamSelected(stream, request) && !isFenceName(stream));
  assertSelection(selected, all, request);
  reportUnmatchedSelection(
    request,
    all.map(({ stream }) => stream),
    emit,
  );
  return { accounts, selected, problems, hasRaftLogs };
}

async function assertSingleStoppedStore(
  found: readonly StreamFolderLocation[],
  { source, backupFolder, dryRun }: SalvageRequest,
  root: string,
  problems: readonly string[],
): Promise<void> {
  if (found.length === 0) {
    const text = `${source} contains no stream of a server's store. Specify the server's store_dir, or a tar file of it. Memory streams leave no files.`;
    throw new BackupError('invalidOption', [text, ...problems.slice(0, maxNamed)].join(' '), { option: 'source' });
  }
  const stores = [...new Set(found.flatMap(({ store }) => store?.path ?? []))];
  if (stores.length > 1) {
    const names = stores.slice(0, maxNamed).map((store) => relative(root, store) || '.');
    const text = `${source} contains ${stores.length} stores (${names.join(', ')}). Replicas are not merged, so specify one of them. A dry run on each shows its last sequences and its damage.`;
    throw new BackupError('invalidOption', text, { option: 'source' });
  }
  for (const folder of new Set(found.map((each) => each.store?.path ?? each.folder))) {
    if (dryRun !== true && isWithin(backupFolder, folder)) {
      const text = `The backup location ${backupFolder} is inside ${folder}, which must not be changed. Choose another location.`;
      throw new BackupError('invalidOption', text, { option: 'directory' });
    }
    const { openBy } = await detectFolderUsage(await resolveLinks(folder));
    if (openBy.length === 0) continue;
    const text = `${folder} is in use by ${openBy.join(', ')}. Stop the server and copy the directory, or back up the running server instead.`;
    throw new BackupError('fileAccess', text, { option: 'source' });
  }
}

function assertSelection(
  selected: readonly StoredStream[],
  all: readonly StoredStream[],
  request: SalvageRequest,
): void {
  const { source, streams = [], dryRun } = request;
  const unknown = streams.filter((each) => !all.some(({ stream }) => isStreamSelected(stream, { streams: [each] })));
  if (unknown.length > 0 || selected.length === 0) {
    const what = unknown.length > 0 ? `no stream ${joinNames(unknown)}` : 'only excluded streams';
    throw new BackupError('streamNotFound', `${source} has ${what}. A dry run lists its streams.`);
  }
  if (dryRun === true) return;
  const accounts = [...new Set(selected.flatMap(({ account }) => account ?? []))];
  if (accounts.length > 1) {
    const text = `${source} has streams of the accounts ${joinNames(accounts)}. Select one with the option ${optionName('account')}.`;
    throw new BackupError('invalidOption', text, { option: 'account' });
  }
  const [, [first, second] = []] =
    [...Map.groupBy(selected, ({ stream }) => stream)].find(([, group]) => group.length > 1) ?? [];
  if (first === undefined || second === undefined) return;
  const text = `Stream ${first.stream} is in both ${first.folder} and ${second.folder}. Specify one of these folders as the source.`;
  throw new BackupError('invalidOption', text, { option: 'source' });
}

async function readServerKey({ storeKeyFile }: SalvageRequest, signal: AbortSignal): Promise<string | undefined> {
  if (storeKeyFile === undefined) return undefined;
  // The error does not quote the path, because a user may have passed the key itself.
  const fail = (cause: string): never => {
    const text = `The file in the option ${optionName('storeKeyFile')} ${cause}. Specify a file with the JetStream key from the server's configuration.`;
    throw new BackupError('invalidOption', text, { option: 'storeKeyFile' });
  };
  const bytes = await readFileOrPipe(storeKeyFile, maxKeyBytes, { allowPipes: true, signal }).catch(
    (error: unknown) => {
      throwIfAborted(signal, 'The salvage');
      const { code = 'unknown error' } = error as NodeJS.ErrnoException;
      return fail(
        error instanceof UnusableFileError
          ? error.message
          : code === 'ENOENT'
            ? 'does not exist'
            : `cannot be read (${code})`,
      );
    },
  );
  try {
    // An editor ends the file with a line break, which is not part of the key.
    return decodeText(bytes).replace(/\r?\n$/, '') || fail('is empty');
  } catch (error) {
    if (error instanceof EncodingError) fail(error.message);
    throw error;
  }
}
