import { commands, EventEmitter, TabInputTextDiff, Uri, window, workspace, type Disposable, type Event } from 'vscode';
import { BackupError } from '../../../engine';
import { bucketOf, escapeInvisible, streamNameOf } from '../../../engine/helpers';
import { uriSchemes, type EntryTarget } from '../../ids';
import { shortenEntryName } from '../../ui/texts/describeEntry';
import { t } from '../../ui/l10n';
import { sanitizeLine } from '../../ui/sanitize';
import { Disposables } from '../disposables';
import { parseQuery } from '../documents/uris';
import type { RefreshRequest, RefreshRequests } from '../refreshRequests';
import { affectsBucket } from './affectsBucket';
import type { BucketPair, Buckets } from './buckets';
import { readEntryContent, type EntryContent } from './readEntryContent';

/** A tree keeps the focus, so that the user can go through its rows. */
const openOptions = { preview: true, preserveFocus: true };

/** The read-only documents that show values and objects. Those from a server are read again after a restore. */
export class EntryDocuments implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<Uri>());
  readonly onDidChange: Event<Uri> = this.changes.event;
  /** Contents of the open documents, by URI. */
  private readonly contents = new Map<string, EntryContent>();

  constructor(
    private readonly buckets: Buckets,
    requests: RefreshRequests,
  ) {
    this.owned.add(requests.onDidRequest((request) => this.refresh(request)));
    this.owned.add(
      workspace.onDidCloseTextDocument(({ uri, isClosed }) => {
        // The event also fires when the language of an open document changes.
        if (isClosed) this.contents.delete(uri.toString());
      }),
    );
  }

  /** Opens an entry. @throws BackupError if it is missing or cannot be read. */
  async open(target: EntryTarget): Promise<EntryContent> {
    const content = await readEntryContent(this.buckets, target, {});
    if (content.kind === 'missing') throw new BackupError('entryNotFound', content.reason);
    await window.showTextDocument(this.store(target, content), openOptions);
    return content;
  }

  /** Opens an entry in the diff editor, with the server on the left, so that green marks what a restore adds. */
  async compare(target: EntryTarget & BucketPair): Promise<[backup: EntryContent, server: EntryContent]> {
    const { bucket, name, context, force } = target;
    const live = { bucket, name, context, ...(force && { force }) };
    const backup = await readEntryContent(this.buckets, target, {});
    const server = await readEntryContent(this.buckets, live, {});
    const title = sanitizeLine(t('{0} (live in {1}) ↔ backup', shortenEntryName(name), context));
    const sides = [this.store(live, server), this.store(target, backup)];
    await commands.executeCommand('vscode.diff', ...sides, title, openOptions);
    return [backup, server];
  }

  /** Returns a document's content. Reads it if the document was refreshed, or restored with the window. */
  async contentOf(uri: Uri): Promise<EntryContent> {
    const stored = this.contents.get(uri.toString());
    if (stored !== undefined) return stored;
    const content = await readEntryContent(this.buckets, requireEntry(uri), { isAutomatic: true });
    this.contents.set(uri.toString(), content);
    return content;
  }

  /**
   * Returns the entry that an editor shows. For a diff, that is the backup on the right side, with the server's revision
   * that the left side shows.
   */
  findShownEntry(document: string): EntryTarget {
    const { activeTabGroup, all } = window.tabGroups;
    const input = [activeTabGroup, ...all]
      .map(({ activeTab }) => activeTab?.input as { modified?: Uri; uri?: Uri } | undefined)
      .find((each) => (each?.modified ?? each?.uri)?.toString() === document);
    if (!(input instanceof TabInputTextDiff)) return requireEntry(Uri.parse(document, true));
    const server = this.contents.get(input.original.toString());
    const seen = server !== undefined && server.kind !== 'missing' && { expectedRevision: server.entry.revision };
    return { ...requireEntry(input.modified), ...seen };
  }

  dispose(): void {
    this.owned.dispose();
  }

  private store(target: EntryTarget, content: EntryContent): Uri {
    const uri = createEntryUri(target);
    this.contents.set(uri.toString(), content);
    this.changes.fire(uri);
    return uri;
  }

  private refresh(request: RefreshRequest): void {
    for (const { uri } of workspace.textDocuments) {
      const target = parseEntryUri(uri);
      if (target === undefined || target.source !== undefined || !affectsBucket(request, target)) continue;
      this.contents.delete(uri.toString());
      this.changes.fire(uri);
    }
  }
}

function requireEntry(uri: Uri): EntryTarget {
  const target = parseEntryUri(uri);
  if (target === undefined) throw new BackupError('invalidOption', t('This document does not show a key or object.'));
  return target;
}

/**
 * Creates the URI of an entry's document. The query identifies the entry. The path is only a label, and never ends with
 * the name, so that an object's name cannot select an editor or a language. It omits `force`, because that consent
 * must not apply to later automatic reads.
 */
function createEntryUri({ bucket, name, source, context, revision }: EntryTarget): Uri {
  const stream = streamNameOf(bucket);
  const place = source === undefined ? escapeInvisible(context) : t('backup');
  const label = `${shortenEntryName(name)} (${revision === undefined ? place : t('{0}, revision {1}', place, revision)})`;
  // The menus in `package.json` match the first segment.
  const path = `/${source === undefined ? 'server' : 'backup'}/${stream}/${label.replaceAll(/[/\\]/g, '∕')}`;
  const query = JSON.stringify({ stream, name, source, context, revision: revision?.toString() });
  return Uri.from({ scheme: uriSchemes.entry, path, query });
}

/** Parses a URI created by {@link createEntryUri}. Returns undefined for any other URI. */
function parseEntryUri({ scheme, query }: Uri): EntryTarget | undefined {
  const { stream, name, source, context, revision } = scheme === uriSchemes.entry ? parseQuery(query) : {};
  const bucket = typeof stream === 'string' ? bucketOf(stream) : undefined;
  if (bucket === undefined || typeof name !== 'string') return undefined;
  const entry = {
    bucket,
    name,
    ...(typeof revision === 'string' && /^\d+$/.test(revision) && { revision: BigInt(revision) }),
  };
  if (typeof source === 'string') return { ...entry, source, ...(typeof context === 'string' && { context }) };
  return typeof context === 'string' ? { ...entry, context } : undefined;
}
