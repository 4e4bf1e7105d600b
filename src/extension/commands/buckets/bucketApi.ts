import { lstat } from 'node:fs/promises';
import { BackupError } from '../../../engine';
import { isObject } from '../../../engine/helpers';
import type { JetStreamVerbs, WithStringRevisions } from '../../api';
import type { Buckets } from '../../services/buckets/buckets';
import { entryPageSize } from '../../services/buckets/entryList';
import { decodeEntryText } from '../../services/buckets/readEntryContent';
import type { ContextGuard } from '../../services/contexts/contextGuard';
import { t } from '../../ui/l10n';
import { readToken } from '../options/backupOptions';
import {
  readBucketOrigin,
  readBucketPair,
  readBucketTarget,
  readEntriesOption,
  readEntrySelector,
} from '../options/bucketOptions';
import {
  asRawOptions,
  checkOptionNames,
  readBooleanOption,
  readOptionalInteger,
  readOptionalString,
  readPermit,
  resolveWorkspacePath,
  type RawOptions,
} from '../options/readOptions';

export type BucketCommandName = 'listEntries' | 'getEntry' | 'getEntryHistory' | 'compareBucket' | 'restoreEntries';

const limitBounds = { min: 1, max: 10_000 };

/** Creates the forms of the bucket commands that accept an options object. */
export function createBucketApi(buckets: Buckets, guard: ContextGuard): Pick<JetStreamVerbs, BucketCommandName> {
  return {
    listEntries: async (options) => {
      const { raw, run } = readOptions(options, ['force', 'filter', 'after', 'limit']);
      const after = readOptionalString(raw, 'after');
      const query = { limit: entryPageSize, ...readFilterAndLimit(raw), ...(after !== undefined && { after }) };
      return toJson(await buckets.list(readBucketOrigin(raw), query, run));
    },
    getEntry: async (options) => {
      const { raw, run } = readOptions(options, ['force', 'name', 'revision', 'target', 'overwrite']);
      const entry = { ...readBucketOrigin(raw), ...readEntrySelector(raw) };
      const path = await readTargetFile(raw);
      if (path !== undefined) return toJson(await buckets.save(entry, path, run));
      const { value, ...read } = await buckets.read(entry, run);
      const text = decodeEntryText(value);
      return { ...toJson(read), base64: Buffer.from(value).toString('base64'), ...(text !== undefined && { text }) };
    },
    getEntryHistory: async (options) => {
      const { raw, run } = readOptions(options, ['name']);
      return toJson(await buckets.readHistory({ ...readBucketTarget(raw), ...readEntrySelector(raw) }, run));
    },
    compareBucket: async (options) => {
      const { raw, run } = readOptions(options, ['force', 'filter', 'limit']);
      return toJson(await buckets.compare(readBucketPair(raw), readFilterAndLimit(raw), run));
    },
    restoreEntries: async (options) => {
      const { raw, run } = readOptions(options, ['force', 'entries', 'dryRun', 'confirmContext']);
      const pair = readBucketPair(raw);
      const entries = readEntriesOption(raw);
      const permit = readBooleanOption(raw, 'dryRun', false) ? undefined : readPermit(guard, options);
      const plan = await buckets.planRestore(pair, entries, run);
      const result = permit
        ? await buckets.restore(permit, plan, run)
        : { bucket: pair.bucket, entries: [], seconds: 0 };
      return toJson({ ...result, plan: plan.entries, warnings: plan.warnings });
    },
  };
}

function readOptions(options: object, commandOptions: readonly string[]) {
  checkOptionNames(options, ['context', 'source', 'stream', ...commandOptions]);
  return { raw: asRawOptions(options), run: { token: readToken(options) } };
}

function readFilterAndLimit(raw: RawOptions): { filter?: string; limit?: number } {
  const filter = readOptionalString(raw, 'filter');
  const limit = readOptionalInteger(raw, 'limit', limitBounds);
  return { ...(filter !== undefined && { filter }), ...(limit !== undefined && { limit }) };
}

/** Reads the `target` option. @throws BackupError `confirmationRequired` if it would replace a file unintentionally. */
async function readTargetFile(raw: RawOptions): Promise<string | undefined> {
  const target = readOptionalString(raw, 'target');
  const canOverwrite = readBooleanOption(raw, 'overwrite', false);
  if (target === undefined) return undefined;
  const path = resolveWorkspacePath(target, 'target');
  if (canOverwrite || (await lstat(path).catch(() => undefined)) === undefined) return path;
  const text = t('{0} already exists. To replace it, set the option "overwrite".', path);
  throw new BackupError('confirmationRequired', text, { option: 'overwrite' });
}

function toJson<T>(result: T): WithStringRevisions<T> {
  const convert = (value: unknown): unknown => {
    if (typeof value === 'bigint') return String(value);
    if (Array.isArray(value)) return value.map(convert);
    return isObject(value)
      ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, convert(each)]))
      : value;
  };
  return convert(result) as WithStringRevisions<T>;
}
