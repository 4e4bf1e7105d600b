import { basename, dirname } from 'node:path';
import {
  CatalogReader,
  findBucketByName,
  reportReadError,
  selectBucket,
  BackupError,
  type BucketClient,
  type EntryHistory,
  type OperationContext,
} from '../../engine';
import { countOf, formatBytes } from '../../engine/helpers';
import { readBeforeTime } from '../applyAsOf';
import { readBackups } from '../locations';
import { formatTable, type Outcome } from '../output';
import type { Invocation } from '../readArguments';

const heading = ['REVISION', 'TIME', 'STATE', 'SIZE'];

/** Runs `get --history` for one backup or, without a source, for all backups. */
export async function listHistory(
  invocation: Invocation,
  client: BucketClient,
  ctx: OperationContext,
): Promise<Outcome> {
  const {
    source,
    positionals: [, bucketName = '', name = ''],
  } = invocation;
  if (source === undefined) return await listWholeHistory(invocation, client, ctx);
  const bucket = await findBucketByName(source, bucketName, ctx.signal);
  const result = await client.readHistory({ source, bucket, name }, ctx);
  const rows = result.revisions.map(toRow);
  return {
    status: rows.length === 0 ? 'failed' : 'ok',
    details: rows.length === 0 ? [] : formatTable([heading, ...rows]),
    summary: `The backup has ${countOf(rows.length, 'revision')} of ${JSON.stringify(name)}.`,
    result,
  };
}

async function listWholeHistory(invocation: Invocation, client: BucketClient, ctx: OperationContext): Promise<Outcome> {
  const [, bucketName = '', name = ''] = invocation.positionals;
  const backups = await readBackups(invocation, { signal: ctx.signal }, new CatalogReader());
  const { catalog, contextFolder } = backups;
  const bucket = selectBucket(catalog.histories.keys(), bucketName, contextFolder);
  const result = await client.readHistory({ bucket, name, backups, before: readBeforeTime(invocation) }, ctx);
  const { revisions, unreadable } = result;
  const [first] = unreadable;
  if (first !== undefined && result.backups === 0)
    return reportReadError(new BackupError(first.error.code, first.error.message));
  const toSource = (path = '') => (dirname(path) === contextFolder ? basename(path) : path);
  const rows = revisions.map((each) => [...toRow(each), toSource(each.sources[0])]);
  const gap =
    first === undefined ? '' : ` Others may be in ${countOf(unreadable.length, 'backup')} that could not be read.`;
  return {
    status: first !== undefined ? 'incomplete' : rows.length === 0 ? 'failed' : 'ok',
    details: [
      ...(rows.length === 0 ? [] : formatTable([[...heading, 'SET'], ...rows])),
      ...unreadable.map(({ source, error }) => `Could not read ${toSource(source)}. ${error.message}`),
    ],
    summary: `The backups have ${countOf(rows.length, 'revision')} of ${JSON.stringify(name)}.${gap}`,
    result,
  };
}

function toRow({ revision, time, state, size }: EntryHistory['revisions'][number]): string[] {
  return [String(revision), time, state, formatBytes(size)];
}
