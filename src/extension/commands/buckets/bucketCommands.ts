import { lstat } from 'node:fs/promises';
import { BackupError } from '../../../engine';
import { bucketOf, isObject, streamNameOf } from '../../../engine/helpers';
import type { JetStreamVerbs, WithStringRevisions } from '../../api';
import type { CommandNameIn } from '../../commandSpecs';
import type { BucketTarget, EntryTarget } from '../../ids';
import type { BackupSets } from '../../services/backups/backupSets';
import type { Buckets } from '../../services/buckets/buckets';
import { entryPageSize } from '../../services/buckets/entryList';
import { decodeEntryText } from '../../services/buckets/readEntryContent';
import type { ContextGuard } from '../../services/contexts/contextGuard';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import { readToken } from '../options/backupOptions';
import {
  readBucketOrigin,
  readBucketPair,
  readBucketTarget,
  readEntriesOption,
  readEntrySelector,
} from '../options/bucketOptions';
import type { CommandTable, RowCommand } from '../options/command';
import { resolveWorkspacePath } from '../options/pathOptions';
import {
  asRawOptions,
  checkOptionNames,
  readBooleanOption,
  readOptionalInteger,
  readOptionalString,
  readPermit,
  type RawOptions,
} from '../options/readOptions';
import type { Selection } from '../options/selection';
import { BucketPrompts, promptForFilter, withLeafNodeConsent } from './bucketPrompts';
import { EntryActions, type EntryServices } from './entryActions';
import { EntryRestorePrompts, hasValueToRestore } from './entryRestorePrompts';
import { LiveRestorePrompts, restoreStreams } from './liveRestorePrompts';

/**
 * Creates the commands for keys and objects. The commands in `table` prompt for an entry, and those in `rows` act on the
 * selected one.
 */
export function createBucketCommands(
  services: EntryServices & { backupSets: BackupSets; guard: ContextGuard; log: Log },
  contexts: ContextPrompts,
  writes: WritePrompts,
): { table: Pick<CommandTable, BucketCommandName>; rows: Readonly<Record<CommandNameIn<'bucket'>, RowCommand>> } {
  const { buckets, bucketView, entryDocuments } = services;
  const api = createBucketApi(buckets, services.guard);
  const prompts = new BucketPrompts(buckets, services.backupSets, contexts);
  const actions = new EntryActions(services, prompts);
  const restores = new EntryRestorePrompts(buckets, prompts, writes, services.notifier, services.log);
  const liveRestores = new LiveRestorePrompts(buckets, prompts, actions, restores);

  const entriesOf = ({ entries = [], entryDocument }: Selection) =>
    entryDocument === undefined ? entries : [entryDocuments.findShownEntry(entryDocument)];
  const onClickedEntry =
    (action: (entry: EntryTarget) => Promise<void>): RowCommand =>
    (selection) =>
      ifChosen(entriesOf(selection)[0], action);
  const chooseBucket = async (selection: Selection, title: string) =>
    findSelectedBucket(selection) ?? (await prompts.chooseBucket(title));
  const chooseEntry = async (selection: Selection, title: string, canBeDeleted?: boolean) => {
    const bucket = await chooseBucket(selection, title);
    return bucket && (await prompts.chooseEntry(bucket, title, canBeDeleted));
  };

  const restore: RowCommand = async (selection) => {
    const entries = entriesOf(selection);
    const [first, ...others] = entries;
    if (first === undefined) {
      const { contexts, entryList } = selection;
      const isOneBucket = entryList !== undefined || contexts.flatMap(({ streams = [] }) => streams).length === 1;
      const bucket = isOneBucket ? findSelectedBucket(selection) : undefined;
      if (bucket?.context !== undefined) await liveRestores.restoreBucket({ ...bucket, context: bucket.context });
      else if (contexts.length > 0) await restoreStreams(contexts);
    } else if (first.context === undefined || entries.some(hasValueToRestore)) await restores.restore(entries);
    else await liveRestores.restoreEntries({ ...first, context: first.context }, others);
  };

  return {
    table: {
      listEntries: {
        run: api.listEntries,
        prompt: async (selection) =>
          ifChosen(await chooseBucket(selection, t('Browse Bucket')), (bucket) => actions.browseBucket(bucket)),
      },
      getEntry: {
        run: api.getEntry,
        prompt: async (selection) =>
          ifChosen(await chooseEntry(selection, t('Open Key or Object')), (entry) => actions.open(entry)),
      },
      getEntryHistory: {
        run: api.getEntryHistory,
        prompt: async (selection) =>
          ifChosen(await chooseEntry(selection, t('Show History'), true), (entry) => actions.showHistory(entry)),
      },
      compareBucket: {
        run: api.compareBucket,
        prompt: async (selection) => {
          const bucket =
            findSelectedBucket(selection) ?? (await prompts.chooseBackedUpBucket(t('Compare Bucket with Server')));
          if (bucket !== undefined) await actions.compareBucket(bucket);
        },
      },
      restoreEntries: {
        run: api.restoreEntries,
        prompt: async () => {
          const title = t('Restore Keys or Objects');
          const bucket = await prompts.chooseBackedUpBucket(title);
          await ifChosen(bucket && (await prompts.chooseEntries(bucket, title)), (entries) =>
            restores.restore(entries),
          );
        },
      },
    },
    rows: {
      openEntry: onClickedEntry((entry) => actions.open(entry)),
      compareEntry: onClickedEntry((entry) => actions.compare(entry)),
      saveEntry: onClickedEntry((entry) => actions.saveAs(entry)),
      showEntryHistory: onClickedEntry((entry) => actions.showHistory(entry)),
      restoreEntry: restore,
      filterEntries: ({ entryList }) =>
        ifChosen(entryList, async (list) => {
          const { bucket } = list.origin;
          const filter = await promptForFilter(t('Filter {0}', streamNameOf(bucket)), bucket, list.filter ?? '');
          if (filter !== undefined) await list.setFilter?.(filter);
        }),
      showMoreEntries: ({ entryList }) => ifChosen(entryList, (list) => list.showMore?.()),
      refreshEntries: ({ entryList }) =>
        ifChosen(entryList, (list) => withLeafNodeConsent(list.origin, ({ force }) => list.refresh(force))),
      closeBucketView: () => Promise.resolve(bucketView.close()),
    },
  };
}

async function ifChosen<T>(value: T | undefined, action: (value: T) => Promise<void> | undefined): Promise<void> {
  if (value !== undefined) await action(value);
}

function findSelectedBucket({ entryList, sources: [backup], contexts: [live] }: Selection): BucketTarget | undefined {
  if (entryList !== undefined) return entryList.origin;
  const bucket = bucketOf((backup === undefined ? live?.streams?.[0] : backup.streams?.[0]?.name) ?? '');
  if (bucket === undefined) return undefined;
  return backup === undefined ? live && { context: live.context, bucket } : { source: backup.source, bucket };
}

type BucketCommandName = 'listEntries' | 'getEntry' | 'getEntryHistory' | 'compareBucket' | 'restoreEntries';

const limitBounds = { min: 1, max: 10_000 };

/** Creates the forms of the bucket commands that accept an options object. */
function createBucketApi(buckets: Buckets, guard: ContextGuard): Pick<JetStreamVerbs, BucketCommandName> {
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
