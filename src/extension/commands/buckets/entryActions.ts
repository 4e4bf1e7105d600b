import { commands, Uri } from 'vscode';
import { identifySource } from '../../../engine';
import { formatBytes, streamNameOf } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { BucketTarget, EntryTarget } from '../../ids';
import type { BucketPair } from '../../services/buckets/buckets';
import { differencePageSize } from '../../services/buckets/bucketViewState';
import type { EntryContent } from '../../services/buckets/readEntryContent';
import { t } from '../../ui/l10n';
import { showSaveDialog } from '../../ui/questions/saveDialog';
import { quoteEntryName } from '../../ui/texts/describeEntry';
import { withLeafNodeConsent, type BucketPrompts } from './bucketPrompts';
import { fileNameOf } from './fileNameOf';

export type EntryServices = Pick<Services, 'buckets' | 'bucketView' | 'entryDocuments' | 'fileContexts' | 'notifier'>;

/** The interactive actions on buckets and entries that change nothing on a server. */
export class EntryActions {
  constructor(
    private readonly services: EntryServices,
    private readonly prompts: BucketPrompts,
  ) {}

  async open(entry: EntryTarget): Promise<void> {
    await withLeafNodeConsent(entry, (target) => this.services.entryDocuments.open(target));
  }

  async saveAs(entry: EntryTarget): Promise<void> {
    const { buckets, notifier } = this.services;
    const name = quoteEntryName(entry.name);
    const path = await showSaveDialog(t('Save {0} As', name), fileNameOf(entry.name));
    if (path === undefined) return;
    const saved = await withLeafNodeConsent(entry, (target) => buckets.save(target, path));
    if (saved === undefined) return;
    notifier.info(t('Saved {0} ({1}) as {2}.', name, formatBytes((saved.target ?? saved.entry).size), path), {
      title: t('Open'),
      run: () => commands.executeCommand('vscode.open', Uri.file(path)),
    });
  }

  async compare(entry: EntryTarget): Promise<void> {
    const pair = await this.choosePair(entry);
    if (pair === undefined) return;
    const sides = await withLeafNodeConsent({ ...entry, ...pair }, (target) =>
      this.services.entryDocuments.compare(target),
    );
    const note = sides && describeHiddenResult(quoteEntryName(entry.name), ...sides);
    if (note === undefined) return;
    this.services.notifier.info(note, { title: t('Compare Bucket'), run: () => this.compareBucket(pair) });
  }

  /** Shows an entry's revisions on the server and in all backups of its context. For a backup set, that is the context that was backed up. */
  async showHistory(entry: EntryTarget): Promise<void> {
    const backedUp = entry.source === undefined ? undefined : (await identifySource(entry.source)).set?.context;
    const origin = entry.context === undefined && backedUp !== undefined ? { ...entry, context: backedUp } : entry;
    await this.services.bucketView.show({ kind: 'history', origin, isContextChosen: entry.context !== undefined });
  }

  async browseBucket(bucket: BucketTarget): Promise<void> {
    await withLeafNodeConsent(bucket, (origin) => this.services.bucketView.show({ kind: 'list', origin }));
  }

  async compareBucket(bucket: BucketTarget): Promise<void> {
    const pair = await this.choosePair(bucket);
    if (pair === undefined) return;
    await withLeafNodeConsent(pair, (origin) =>
      this.services.bucketView.show({ kind: 'comparison', origin, filter: '', limit: differencePageSize }),
    );
  }

  /** Prompts for the missing side of a comparison. A backup in a context's folder is compared with that context. */
  private async choosePair(target: BucketTarget | EntryTarget): Promise<BucketPair | undefined> {
    const stream = streamNameOf(target.bucket);
    const isEntry = 'name' in target;
    const title = isEntry ? t('Diff with Server') : t('Compare Bucket with Server');
    const question = isEntry
      ? t('Diff with which backup of {0}?', stream)
      : t('Compare {0} with which backup?', stream);
    const source =
      target.source === undefined
        ? await this.prompts.chooseBackupOf(target.context, target.bucket, question)
        : target.source;
    if (source === undefined) return undefined;
    const known = target.context ?? (await this.services.fileContexts.findContextByFolder(source));
    const backup = { ...target, source, ...(known !== undefined && { context: known }) };
    const context = await this.prompts.chooseContext(backup, title);
    return context === undefined ? undefined : { ...backup, context };
  }
}

/** Describes the result of a comparison if the diff editor may highlight nothing. */
function describeHiddenResult(name: string, backup: EntryContent, server: EntryContent): string | undefined {
  if (backup.kind === 'missing' || server.kind === 'missing') return undefined;
  if (backup.digest === undefined || server.digest === undefined)
    return t('{0} is too large to compare here. Compare the bucket with the server instead.', name);
  if (backup.digest === server.digest) return t('{0} has the same content in the backup and on the server.', name);
  if (backup.kind !== 'text' || server.kind !== 'text') return undefined;
  return trimLines(backup.text) === trimLines(server.text)
    ? t('{0} differs only in whitespace, line endings or a byte order mark, which the editor may not show.', name)
    : undefined;
}

function trimLines(text: string): string {
  return text
    .split(/\r\n?|\n/)
    .map((line) => line.trim())
    .join('\n');
}
