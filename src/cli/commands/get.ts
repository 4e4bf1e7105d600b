import { isUtf8 } from 'node:buffer';
import {
  BackupError,
  BucketClient,
  CatalogReader,
  describeLaterRevision,
  isBackupError,
  findBucketByName,
  reportReadError,
  type BackedUpBucket,
  type EntrySelector,
  type OperationContext,
} from '../../engine';
import { escapeInvisible, formatBytes, ignoreClosedPipe } from '../../engine/helpers';
import { readBeforeTime } from '../applyAsOf';
import { readBackups } from '../locations';
import { clearProgress, warnOfResult, type Outcome } from '../output';
import { resolveLocalPath, usageError, type Invocation } from '../readArguments';
import { listHistory } from './listHistory';

/** A `get` command whose bucket has been found. */
interface Lookup {
  client: BucketClient;
  location: BackedUpBucket;
  selector: EntrySelector;
  ctx: OperationContext;
}

export async function runGet(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { source = '', positionals, flags } = invocation;
  const [, bucketName = '', name = ''] = positionals;
  const selector = { name, ...(flags.revision !== undefined && { revision: readRevision(flags.revision) }) };
  const path = readOutputPath(flags.output);
  if (flags.history && (flags.output ?? flags.revision) !== undefined)
    throw usageError('--history cannot be combined with --output or --revision.');
  if (flags.json && !flags.history && path === undefined)
    throw usageError('With --json, specify a file for the value with --output.');
  const client = new BucketClient();
  try {
    if (flags.history) return await listHistory(invocation, client, ctx);
    const location = { source, bucket: await findBucketByName(source, bucketName, ctx.signal) };
    const lookup = { client, location, selector, ctx };
    await warnOfLaterRevision(invocation, lookup);
    if (path !== undefined) return await saveValue(lookup, path);
    await (process.stdout.isTTY && flags.output === undefined ? printText(lookup) : pipeValue(lookup));
    return { status: 'ok', details: [], summary: '', result: {}, isPrinted: true };
  } catch (error) {
    if (invocation.isLatest && isBackupError(error) && error.code === 'entryNotFound')
      throw new BackupError(error.code, `${error.message} To search all backups, pass --history.`);
    return reportReadError(error);
  } finally {
    await client.dispose();
  }
}

/** `--before` selects a backup, whose value can be older than the one at that time. */
async function warnOfLaterRevision(invocation: Invocation, { client, location, selector, ctx }: Lookup): Promise<void> {
  const before = readBeforeTime({ ...invocation, source: undefined });
  if (before === undefined || selector.revision !== undefined) return;
  const { catalog } = await readBackups(invocation, { signal: ctx.signal }, new CatalogReader());
  const text = await describeLaterRevision({ ...location, catalog, name: selector.name, before }, client, ctx);
  if (text !== undefined) warnOfResult(invocation, text);
}

/** Returns the absolute path of `--output`, or undefined for standard output. */
export function readOutputPath(output: string | undefined): string | undefined {
  return output === undefined || output === '-' ? undefined : resolveLocalPath(output, '--output');
}

/** Parses the value of `--revision`. */
export function readRevision(text: string): bigint {
  if (!/^[1-9]\d{0,18}$/.test(text)) throw usageError('--revision must be a positive whole number.');
  return BigInt(text);
}

async function saveValue({ client, location, selector, ctx }: Lookup, path: string): Promise<Outcome> {
  const read = await client.save(location, selector, path, ctx);
  const { entry, target = entry } = read;
  const summary = `Saved revision ${entry.revision} of ${JSON.stringify(entry.name)} (${formatBytes(target.size)}) to ${path}`;
  return { status: 'ok', details: [], summary, result: { bucket: location.bucket, ...read, path } };
}

async function pipeValue({ client, location, selector, ctx }: Lookup): Promise<void> {
  await client.pipe(location, selector, process.stdout, ctx).catch(ignoreClosedPipe);
}

/** Prints a value on a terminal, which its control characters must not affect. */
async function printText({ client, location, selector, ctx }: Lookup): Promise<void> {
  const { value } = await client.read(location, selector, ctx);
  if (!isUtf8(value)) throw usageError('The value is not text. Redirect standard output, or specify --output.');
  const text = new TextDecoder().decode(value).replace(/\r?\n$/, '');
  clearProgress();
  process.stdout.write(`${text.replaceAll('\r\n', '\n').replace(/[^\n\t]+/g, (run) => escapeInvisible(run))}\n`);
}
