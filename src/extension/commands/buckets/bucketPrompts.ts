import {
  BackupError,
  identifySource,
  inspectSource,
  isBackupError,
  type Bucket,
  type BucketEntry,
} from '../../../engine';
import { bucketOf, streamNameOf } from '../../../engine/helpers';
import type { BucketTarget, EntryTarget } from '../../ids';
import type { BackupSets } from '../../services/backups/backupSets';
import type { Buckets } from '../../services/buckets/buckets';
import { t } from '../../ui/l10n';
import { confirm, pickMany, pickIfSeveral, pickOne, promptForText } from '../../ui/questions/ask';
import { streamKindNames } from '../../ui/texts/describeAccount';
import { describeEntry } from '../../ui/texts/describeEntry';
import { chooseBackup, recommendSets } from '../backup/chooseBackup';
import type { ContextPrompts } from '../contexts/contextPrompts';

/** Maximum number of entries in a quick pick. A larger bucket must be filtered first. */
export const maxEntryChoices = 1000;

/** Prompts for the buckets and entries that the selection does not specify. A canceled prompt returns undefined. */
export class BucketPrompts {
  constructor(
    private readonly buckets: Buckets,
    private readonly sets: BackupSets,
    private readonly contexts: ContextPrompts,
  ) {}

  async chooseBucket(title: string): Promise<BucketTarget | undefined> {
    const isLive = await pickOne(title, t('Where is the bucket?'), [
      { label: t('On a server'), value: true },
      { label: t('In a backup'), value: false },
    ]);
    if (isLive !== true) return isLive === undefined ? undefined : await this.chooseBackedUpBucket(title);
    const context = await this.contexts.chooseContextToConnect(undefined, title);
    if (context === undefined) return undefined;
    const streams = (await this.contexts.listStreams(context)).map(({ config }) => config.name);
    const bucket = await pickBucket(title, streams, t('Context {0} has no KV buckets or object stores.', context));
    return bucket && { context, bucket };
  }

  async chooseBackedUpBucket(title: string): Promise<(BucketTarget & { source: string }) | undefined> {
    const source = await chooseBackup(this.sets, t('Which backup contains the bucket?'), 'data');
    if (source === undefined) return undefined;
    const streams = (await inspectSource(source)).streams.map(({ name }) => name);
    const emptyMessage = t('{0} contains no data of a KV bucket or object store. Choose another backup.', source);
    const bucket = await pickBucket(title, streams, emptyMessage);
    return bucket && { source, bucket };
  }

  /** Prompts for a backup of a live bucket. Its latest good backup, or the last one before a loss, is preselected. */
  async chooseBackupOf(context: string, bucket: Bucket, question: string): Promise<string | undefined> {
    const streams = [streamNameOf(bucket)];
    const recommendation = await recommendSets(this.sets, context, streams);
    return await chooseBackup(this.sets, question, 'data', { context, streams, recommendation });
  }

  /** Returns the target's context, or prompts for one and preselects the context that was backed up. */
  async chooseContext({ context, source }: BucketTarget, title: string): Promise<string | undefined> {
    const backedUp = source === undefined ? undefined : (await identifySource(source)).set?.context;
    return await this.contexts.chooseContextToConnect(context, title, t('Which context?'), backedUp);
  }

  /** @param canBeDeleted Whether deleted entries are offered too. */
  async chooseEntry(origin: BucketTarget, title: string, canBeDeleted = false): Promise<EntryTarget | undefined> {
    const choices = await this.listChoices(origin, title, canBeDeleted);
    return (
      choices && (await pickOne(title, origin.bucket.kind === 'kv' ? t('Which key?') : t('Which object?'), choices))
    );
  }

  async chooseEntries(origin: BucketTarget, title: string): Promise<EntryTarget[] | undefined> {
    const choices = await this.listChoices(origin, title, false);
    const prompt = origin.bucket.kind === 'kv' ? t('Which keys?') : t('Which objects?');
    return choices && (await pickMany(title, prompt, choices));
  }

  /** Prompts for a filter until all matching entries fit in a quick pick. */
  private async listChoices(origin: BucketTarget, title: string, canBeDeleted: boolean) {
    const stream = streamNameOf(origin.bucket);
    let filter: string | undefined = '';
    while (filter !== undefined) {
      const query = { limit: maxEntryChoices, ...(filter !== '' && { filter }) };
      const page = await withLeafNodeConsent(origin, (allowed) => this.buckets.list((origin = allowed), query));
      if (page === undefined) break;
      // A name can be part of too many longer names, so also accept an exact match.
      if (page.next === undefined || page.entries.some(({ name }) => name === filter)) {
        const entries = page.entries.filter(({ state }) => canBeDeleted || state === 'present');
        if (entries.length > 0) return entries.map((entry) => buildEntryChoice(origin, entry));
        const text = filter === '' ? t('{0} is empty.', stream) : t('No name in {0} matches "{1}".', stream, filter);
        throw new BackupError('entryNotFound', text);
      }
      filter = await promptForFilter(t('{0}: too many names to list', title), origin.bucket, filter);
    }
    return undefined;
  }
}

/** Prompts for a filter. An empty text means no filter. Returns undefined if the user cancels. */
export async function promptForFilter(title: string, { kind }: Bucket, value: string): Promise<string | undefined> {
  const prompt =
    kind === 'kv'
      ? t('Enter part of a key, or a pattern such as users.*.email. Leave empty to show all keys.')
      : t('Enter part of a name. Leave empty to show all objects.');
  return await promptForText(title, { prompt, value });
}

function buildEntryChoice(origin: BucketTarget, entry: BucketEntry) {
  const { name, revision } = entry;
  const value: EntryTarget = { ...origin, name, ...(origin.source !== undefined && { revision }) };
  return { label: name, description: describeEntry(entry), value };
}

async function pickBucket(title: string, streams: readonly string[], emptyMessage: string) {
  const buckets = streams.flatMap((stream) => bucketOf(stream) ?? []);
  if (buckets.length === 0) throw new BackupError('streamNotFound', emptyMessage);
  const choices = buckets.map((value) => {
    return {
      label: streamNameOf(value),
      description: streamKindNames[value.kind === 'kv' ? 'keyValue' : 'objects'],
      value,
    };
  });
  return await pickIfSeveral(title, t('Which bucket?'), choices);
}

/**
 * Runs a read. If the engine rejects it because a large reply could close a leaf node connection, prompts the user and
 * repeats it with `force`. Returns undefined if the user declines.
 */
export async function withLeafNodeConsent<Target extends BucketTarget, Result>(
  target: Target,
  read: (target: Target) => Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await read(target);
  } catch (error) {
    if (!isBackupError(error) || error.option !== 'force') throw error;
    const question = t('Reading this bucket may disconnect a leaf node. Read it anyway?');
    return (await confirm(question, error.message, t('Read Anyway')))
      ? await read({ ...target, force: true })
      : undefined;
  }
}
