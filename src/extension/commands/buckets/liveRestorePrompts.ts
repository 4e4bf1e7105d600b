import { commands } from 'vscode';
import { BackupError } from '../../../engine';
import { streamNameOf } from '../../../engine/helpers';
import { commandId, type BucketTarget, type EntryTarget } from '../../ids';
import type { Buckets } from '../../services/buckets/buckets';
import { hasContent, targetOfRevision } from '../../services/buckets/revisionTargets';
import { createCommandTarget } from '../../ui/commandTarget';
import { t } from '../../ui/l10n';
import { pickMany, pickOne, type Choice } from '../../ui/questions/ask';
import { describeKnownRevision, quoteEntryName, shortenEntryName } from '../../ui/texts/describeEntry';
import type { SelectedContext } from '../options/selection';
import { maxEntryChoices, withLeafNodeConsent, type BucketPrompts } from './bucketPrompts';
import type { EntryActions } from './entryActions';
import type { EntryRestorePrompts } from './entryRestorePrompts';

type LiveEntry = EntryTarget & { context: string };

/** Prompts for the earlier state to which a key, an object or a bucket on a server is restored. */
export class LiveRestorePrompts {
  constructor(
    private readonly buckets: Buckets,
    private readonly prompts: BucketPrompts,
    private readonly actions: EntryActions,
    private readonly restores: EntryRestorePrompts,
  ) {}

  /** Restores one entry to a revision of its history, or several entries of a bucket from one backup. */
  async restoreEntries(first: LiveEntry, others: readonly EntryTarget[]): Promise<void> {
    if (others.length === 0) return await withLeafNodeConsent(first, (entry) => this.restoreRevision(entry));
    const stream = streamNameOf(first.bucket);
    if (others.some(({ context, bucket }) => context !== first.context || streamNameOf(bucket) !== stream))
      throw new BackupError('invalidOption', t('Select keys or objects of a single bucket.'));
    const source = await this.chooseBackup(first);
    if (source !== undefined) await this.restores.restore([first, ...others].map((entry) => ({ ...entry, source })));
  }

  /** Restores the entries of a bucket that differ from a backup, or its whole stream. */
  async restoreBucket(target: BucketTarget & { context: string }): Promise<void> {
    const { context, bucket } = target;
    const stream = streamNameOf(bucket);
    const title = t('Restore {0}', stream);
    const scope = await pickOne(title, t('What do you want to restore?'), [
      {
        label: bucket.kind === 'kv' ? t('Deleted or changed keys…') : t('Deleted or changed objects…'),
        detail: t('Choose from the differences to a backup. The bucket stays in use.'),
        value: 'entries',
      },
      {
        label: t('The whole bucket…'),
        detail: t('Replace the bucket with a backup, or restore it under a new name.'),
        value: 'stream',
      },
    ]);
    if (scope === 'stream') await restoreStreams([{ context, streams: [stream] }]);
    else if (scope === 'entries') await this.restoreDifferences(target, title);
  }

  private async restoreRevision(entry: LiveEntry): Promise<void> {
    const { revisions, serverError, unreadable } = await this.buckets.readFullHistory(entry);
    if (serverError !== undefined) throw serverError;
    const earlier = revisions.filter((each) => hasContent(each) && each.onServer !== 'current');
    const name = quoteEntryName(entry.name);
    if (earlier.length + unreadable.length === 0)
      throw new BackupError('entryNotFound', t('Neither the server nor a backup has an earlier value of {0}.', name));
    const choices: Choice<EntryTarget | 'history'>[] = earlier.map((each) => ({
      label: t('Revision {0}', each.revision),
      description: describeKnownRevision(each),
      value: targetOfRevision(entry, each, true),
    }));
    const description =
      unreadable.length === 0 ? t('to read the values first') : t('some backups could not be searched');
    choices.push({ label: t('Show History'), description, value: 'history' });
    const chosen = await pickOne(t('Restore {0}', name), t('Which revision?'), choices);
    if (chosen === 'history') await this.actions.showHistory(entry);
    else if (chosen !== undefined) await this.restores.restore([chosen]);
  }

  private async restoreDifferences(target: BucketTarget & { context: string }, title: string): Promise<void> {
    const source = await this.chooseBackup(target);
    if (source === undefined) return;
    await withLeafNodeConsent({ ...target, source }, async (pair) => {
      const { differences, isTruncated } = await this.buckets.compare(pair, { limit: maxEntryChoices });
      // The comparison view can filter and page a long list.
      if (isTruncated) return await this.actions.compareBucket(pair);
      const choices = differences.flatMap(({ name, change, backup, server }) => {
        if (!hasContent(backup)) return [];
        return {
          label: shortenEntryName(name),
          description: change === 'deleted' ? t('Deleted since the backup') : t('Changed since the backup'),
          value: { ...pair, name, revision: backup.revision, expectedRevision: server?.revision ?? 0n },
        };
      });
      if (choices.length === 0) {
        const text = t('This backup has no earlier values for {0}. Choose an older backup.', streamNameOf(pair.bucket));
        throw new BackupError('entryNotFound', text);
      }
      const chosen = await pickMany(title, pair.bucket.kind === 'kv' ? t('Which keys?') : t('Which objects?'), choices);
      if (chosen !== undefined) await this.restores.restore(chosen);
    });
  }

  private chooseBackup({ context, bucket }: BucketTarget & { context: string }): Promise<string | undefined> {
    return this.prompts.chooseBackupOf(context, bucket, t('Restore into {0} from which backup?', streamNameOf(bucket)));
  }
}

/** Runs Restore Streams as if the rows of the given streams were selected. */
export async function restoreStreams(selected: readonly SelectedContext[]): Promise<void> {
  const targets = selected.flatMap(({ context, streams }) =>
    (streams ?? [undefined]).map((stream) => createCommandTarget({ context, stream })),
  );
  await commands.executeCommand(commandId('restoreStream'), targets[0], targets);
}
