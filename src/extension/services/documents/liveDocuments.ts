import { Disposable, EventEmitter, RelativePattern, window, workspace, type Event, type Uri } from 'vscode';
import { posix } from 'node:path';
import {
  formatToMatch,
  isBackupError,
  messageOf,
  readServerDefaults,
  type ConsumerConfig,
  type ServerDefaults,
  type StreamConfig,
} from '../../../engine';
import { inParallel, tryParseJson } from '../../../engine/helpers';
import { uriSchemes } from '../../ids';
import { t } from '../../ui/l10n';
import type { ConnectionChange, Connections } from '../contexts/connections';
import { isServerUnreachable } from '../contexts/isServerUnreachable';
import type { ConnectionState } from '../contexts/sharedConnection';
import {
  missingConfigurationText,
  unreadableConfigurationText,
  readInformationText,
  readLiveConfiguration,
} from './liveContent';
import { readLiveUri, type LiveConfiguration } from './uris';
import { Disposables } from '../disposables';
import type { RefreshRequest, RefreshRequests } from '../refreshRequests';

/** Delay in milliseconds between the end of one poll of the visible documents and the start of the next. */
const pollIntervalMs = 4000;

/** Delay in milliseconds between polls while the server is unreachable. */
const retryIntervalMs = 10_000;

/** Maximum age in milliseconds of a response that is reused when its document becomes visible again. */
const maxFreshAgeMs = 1000;

/** Time in milliseconds after a comparison during which its documents can open with the prefetched response. */
const prefetchTtlMs = 10_000;

/** Maximum number of concurrent requests. */
const maxConcurrentRequests = 4;

/**
 * The content of a live document: a configuration, human-readable text (`words`) or an error (`problem`). A
 * `LiveResponse` without `config` means that the stream or consumer does not exist.
 */
type DocumentResponse = LiveResponse | { words: string } | { problem: string; unasked?: true };
type LiveResponse = ServerDefaults & { config?: StreamConfig | ConsumerConfig };

interface LiveDocument {
  uri: Uri;
  of: LiveConfiguration;
  answer: DocumentResponse;
  text: string;
  /** Last valid JSON text of the file that this document is compared with. This document copies its formatting. */
  form: string;
  asking?: Promise<void>;
  /** Time at which the last request completed. */
  fetchedAt: number;
}

/**
 * Provides the text of documents that show a live configuration (scheme `jetstream-live`). A document is refreshed when
 * a command of this extension changes something, on `jetstream.refresh`, when the document whose layout it follows
 * changes, and on reconnect. It is also polled every few seconds while visible, unless the error can only be fixed by
 * changing its context.
 */
export class LiveDocuments implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<Uri>());
  /** Fires when the text of a document has changed. */
  readonly onDidChange: Event<Uri> = this.changes.event;
  private readonly openDocuments = new Map<string, LiveDocument>();
  /** URIs whose new text is already cached when VS Code requests it. */
  private readonly preRenderedUris = new Set<string>();
  /** Prefetched responses, keyed by the URI query that identifies the document's content. */
  private readonly prefetched = new Map<string, DocumentResponse>();
  private lastVisible: ReadonlySet<LiveDocument> = new Set();
  private readonly watchers = new Map<string, Disposable>();
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly connections: Connections,
    requests: RefreshRequests,
  ) {
    this.owned.add(requests.onDidRequest((request) => void this.refresh(request)));
    this.owned.add(connections.onDidChangeState((change) => void this.handleConnectionChange(change)));
    this.owned.add(
      workspace.onDidChangeTextDocument(({ document }) => void this.handleLayoutSourceChange(document.uri)),
    );
    this.owned.add(workspace.onDidCloseTextDocument(({ uri }) => this.forget(uri)));
    this.owned.add(window.onDidChangeVisibleTextEditors(() => void this.handleVisibilityChange()));
  }

  /** Stores a response that was just read for a document that is about to open, so that it is not requested again. */
  storePrefetched(uri: Uri, answer: LiveResponse): void {
    this.prefetched.set(uri.query, answer);
    setTimeout(() => this.prefetched.delete(uri.query), prefetchTtlMs).unref();
  }

  /**
   * Returns the current text of a live document. Queries the server, unless the text was just refreshed before
   * {@link onDidChange} fired or {@link storePrefetched} has stored a response for the document.
   */
  async textOf(uri: Uri): Promise<string> {
    const known = this.openDocuments.get(uri.toString());
    if (known !== undefined && this.preRenderedUris.delete(uri.toString())) return known.text;
    const of = readLiveUri(uri);
    if (of === undefined) return t('This URI does not identify a configuration.');
    const document = known ?? {
      uri,
      of,
      answer: { problem: t('The configuration has not been loaded yet.') },
      text: '',
      form: '',
      fetchedAt: 0,
    };
    this.openDocuments.set(uri.toString(), document);
    this.updateWatchers();
    const prefetchedResponse = this.prefetched.get(uri.query);
    if (prefetchedResponse === undefined) await this.query(document);
    else [document.answer, document.fetchedAt] = [prefetchedResponse, Date.now()];
    this.prefetched.delete(uri.query);
    document.text = await this.render(document);
    this.schedulePoll();
    return document.text;
  }

  dispose(): void {
    clearTimeout(this.timer);
    for (const watcher of this.watchers.values()) watcher.dispose();
    this.owned.dispose();
  }

  private async refresh({ context, stream }: RefreshRequest): Promise<void> {
    const affected = [...this.openDocuments.values()].filter(
      ({ of }) => (context === undefined || of.context === context) && (stream === undefined || of.stream === stream),
    );
    await this.reloadDocuments(affected);
  }

  private async reloadDocuments(documents: LiveDocument[]): Promise<void> {
    await inParallel(documents, maxConcurrentRequests, async (document) => {
      await this.query(document);
      await this.update(document);
    });
  }

  /** Renders the document again from the server's last response. */
  private async update(document: LiveDocument): Promise<void> {
    const text = await this.render(document);
    if (text === document.text || !this.openDocuments.has(document.uri.toString())) return;
    document.text = text;
    this.preRenderedUris.add(document.uri.toString());
    this.changes.fire(document.uri);
  }

  /** Queries the server for a document. Concurrent calls for the same document share one request. */
  private query(document: LiveDocument): Promise<void> {
    document.asking ??= this.fetchResponse(document.of).then((answer) => {
      // If no request was sent because a protected context is not connected, keep the previous response.
      const shouldKeepPrevious = 'unasked' in answer && document.fetchedAt > 0;
      if (!shouldKeepPrevious) document.answer = answer;
      document.fetchedAt = Date.now();
      delete document.asking;
    });
    return document.asking;
  }

  private async fetchResponse(of: LiveConfiguration): Promise<DocumentResponse> {
    try {
      return await this.connections.useAutomatically(of.context, async (api) => {
        if (of.inWords) return { words: await readInformationText(api, of) };
        const live = await readLiveConfiguration(api, of);
        return { ...(await readServerDefaults(api, live)), ...(live === undefined ? {} : { config: live.config }) };
      });
    } catch (error) {
      const unasked = isBackupError(error) && error.code === 'protectedContext';
      return { problem: messageOf(error), ...(unasked ? { unasked } : {}) };
    }
  }

  private async render(document: LiveDocument): Promise<string> {
    const { answer, of } = document;
    if ('problem' in answer) return unreadableConfigurationText(of, answer.problem);
    if ('words' in answer) return answer.words;
    // In a diff with a file, an empty side shows that the whole file would be added.
    if (answer.config === undefined) return of.form === undefined ? missingConfigurationText(of) : '';
    const form = of.form === undefined ? '' : await readDocumentText(of.form);
    // While the user types, the file is sometimes invalid JSON. Use the last valid text for the layout.
    if (tryParseJson(form) !== undefined) document.form = form;
    return formatToMatch(of.consumer === undefined ? 'stream' : 'consumer', answer.config, document.form, answer);
  }

  private async handleLayoutSourceChange(form: Uri): Promise<void> {
    const dependentDocuments = [...this.openDocuments.values()].filter(
      ({ of }) => of.form?.toString() === form.toString(),
    );
    for (const document of dependentDocuments) await this.update(document);
  }

  private async handleConnectionChange({ context, state, before }: ConnectionChange): Promise<void> {
    const documents = [...this.openDocuments.values()].filter(({ of, asking }) => of.context === context && !asking);
    const visible = this.visibleDocuments();
    if (state.kind === 'connected') {
      const isReconnect = before.kind === 'disconnected';
      await this.reloadDocuments(documents.filter(({ answer }) => isReconnect || 'problem' in answer));
    } else if (state.kind === 'disconnected' || state.kind === 'failed') {
      // Earlier responses may be stale and must not be presented as live.
      for (const document of documents) document.answer = { problem: state.error.message };
      await Promise.all(documents.map((document) => this.update(document)));
    } else if (state.kind === 'closed') {
      // The context was changed or removed.
      await this.reloadDocuments(documents.filter((document) => visible.includes(document)));
    }
    this.schedulePoll();
  }

  /** Immediately refreshes documents that became visible, because they were not polled while hidden. */
  private async handleVisibilityChange(): Promise<void> {
    const before = this.lastVisible;
    const visible = this.visibleDocuments();
    this.lastVisible = new Set(visible);
    const now = Date.now();
    await this.reloadDocuments(
      visible.filter((document) => !before.has(document) && now - document.fetchedAt > maxFreshAgeMs),
    );
    this.schedulePoll();
  }

  private forget(uri: Uri): void {
    if (uri.scheme !== uriSchemes.live) return;
    this.openDocuments.delete(uri.toString());
    this.preRenderedUris.delete(uri.toString());
    this.updateWatchers();
  }

  /**
   * Watches the folders of the files that live documents copy their formatting from, even if no editor shows those
   * files.
   */
  private updateWatchers(): void {
    const layoutUris = [...this.openDocuments.values()].flatMap(({ of }) =>
      of.form?.scheme === 'file' ? [of.form] : [],
    );
    const folders = new Map(layoutUris.map((form) => [posix.dirname(form.path), form]));
    for (const [folder, watcher] of this.watchers) {
      if (folders.has(folder)) continue;
      watcher.dispose();
      this.watchers.delete(folder);
    }
    for (const [folder, form] of folders) {
      if (this.watchers.has(folder)) continue;
      const watcher = workspace.createFileSystemWatcher(new RelativePattern(form.with({ path: folder }), '*.json'));
      const listeners = [watcher.onDidCreate, watcher.onDidChange, watcher.onDidDelete].map((event) =>
        event((uri) => void this.handleLayoutSourceChange(uri)),
      );
      this.watchers.set(folder, Disposable.from(watcher, ...listeners));
    }
  }

  private visibleDocuments(): LiveDocument[] {
    const visible = new Set(window.visibleTextEditors.map(({ document }) => document.uri.toString()));
    return [...this.openDocuments.values()].filter(({ uri }) => visible.has(uri.toString()));
  }

  private schedulePoll(): void {
    const stateOf = ({ of }: LiveDocument) => this.connections.stateOf(of.context);
    const documentsToPoll = () => this.visibleDocuments().filter((document) => shouldPoll(stateOf(document)));
    const documents = documentsToPoll();
    if (this.timer !== undefined || documents.length === 0) return;
    const allFailed = documents.every((document) => stateOf(document).kind === 'failed');
    this.timer = setTimeout(
      () => {
        void this.reloadDocuments(documentsToPoll()).finally(() => {
          this.timer = undefined;
          this.schedulePoll();
        });
      },
      allFailed ? retryIntervalMs : pollIntervalMs,
    );
  }
}

/**
 * Returns whether polling is useful in this connection state. A lost connection reconnects automatically and reports
 * it, whereas a connection that failed to open is retried only by the next use. Rejected credentials are not retried.
 */
function shouldPoll(state: ConnectionState): boolean {
  if (state.kind !== 'failed') return state.kind === 'closed' || state.kind === 'connected';
  return isServerUnreachable(state.error);
}

/** Returns the text of a document including unsaved changes, or an empty string if it cannot be read. */
async function readDocumentText(uri: Uri): Promise<string> {
  try {
    return (await workspace.openTextDocument(uri)).getText();
  } catch {
    return '';
  }
}
