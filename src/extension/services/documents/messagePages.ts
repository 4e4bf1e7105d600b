import { basename } from 'node:path';
import {
  Disposable,
  EventEmitter,
  languages,
  Selection,
  TextEditorRevealType,
  Uri,
  window,
  workspace,
  type CancellationToken,
  type Event,
  type TextDocument,
} from 'vscode';
import { BackupError, type BackedUpStream, type MessagePage, type MessageQuery } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { uriSchemes } from '../../ids';
import { t } from '../../ui/l10n';
import type { RefreshRequests } from '../refreshRequests';

/** The stream that messages are read from, either on a server or in a backup. */
export type MessageOrigin = { context: string; stream: string } | BackedUpStream;

/** How message bodies are shown: as JSON or text if possible, or always as a hex dump. */
export type BodyFormat = 'readable' | 'bytes';

/** A document that shows one page of messages and links to the adjacent pages. */
export interface ShownMessages {
  uri: Uri;
  of: MessageOrigin;
  query: MessageQuery;
  form: BodyFormat;
  page: MessagePage;
  /** Sequence number of the request that produced this page. */
  request: number;
}

type ReadMessages = (of: MessageOrigin, query: MessageQuery, token?: CancellationToken) => Promise<MessagePage>;

/** Maximum number of documents kept in this window, so that a reopened editor still shows its content. */
const maxDocuments = 20;

const documentStart = new Selection(0, 0, 0, 0);

/** Manages the messages documents of this window. */
export class MessagePages implements Disposable {
  private readonly pages = new Map<string, ShownMessages>();
  private requestCount = 0;
  private readonly emitter = new EventEmitter<Uri>();
  readonly onDidChange: Event<Uri> = this.emitter.event;

  /** The message to scroll to when its document shows it. VS Code updates a document some time after its page has changed. */
  private requested: { address: string; seq: bigint } | undefined;
  private readonly subscription: Disposable;

  constructor(
    private readonly read: ReadMessages,
    requests: RefreshRequests,
  ) {
    this.subscription = Disposable.from(
      requests.onDidRequest(({ context, hasChangedMessages }) => {
        if (hasChangedMessages === true) void this.reloadContext(context);
      }),
      workspace.onDidChangeTextDocument(({ document }) => this.revealRequested(document)),
    );
  }

  find(uri: Uri | string): ShownMessages | undefined {
    return this.pages.get(uri.toString());
  }

  /**
   * Returns the messages document with the given URI, or the one in the active editor by default.
   *
   * @throws BackupError `invalidOption` if there is no such document.
   */
  requirePage(uri = window.activeTextEditor?.document.uri.toString()): ShownMessages {
    const shown = uri === undefined ? undefined : this.find(uri);
    if (shown !== undefined) return shown;
    throw new BackupError('invalidOption', t('No messages are open. Run NATS JetStream: Show Messages first.'), {
      steps: [{ kind: 'showMessages' }],
    });
  }

  /** Reads messages and shows them, reusing the stream's editor if one is open. */
  async open(of: MessageOrigin, query: MessageQuery, token?: CancellationToken): Promise<void> {
    const uri = createMessagesUri(of);
    await this.load(of, query, token);
    const document = await workspace.openTextDocument(uri);
    await languages.setTextDocumentLanguage(document, 'jetstream-messages');
    await window.showTextDocument(document, { preview: false, selection: documentStart });
    if (query.from !== undefined || query.since !== undefined) await this.revealOldest(uri);
  }

  /** Loads a different page into the document and scrolls to the top. */
  async showPage({ of, uri }: ShownMessages, query: MessageQuery): Promise<void> {
    await this.load(of, query);
    select(uri, documentStart);
  }

  /** Loads the page that starts at a sequence or time, and scrolls to its oldest message, which is the last one shown. */
  async goTo({ of, uri }: ShownMessages, query: MessageQuery): Promise<void> {
    await this.load(of, query);
    await this.revealOldest(uri);
  }

  /** Reloads the document's current page. */
  async reload({ of, query }: ShownMessages): Promise<void> {
    await this.load(of, query);
  }

  setBodyFormat(shown: ShownMessages, form: BodyFormat): void {
    this.store({ ...shown, form });
  }

  dispose(): void {
    this.subscription.dispose();
    this.emitter.dispose();
  }

  private async revealOldest(uri: Uri): Promise<void> {
    const seq = this.find(uri)?.page.messages[0]?.seq;
    if (seq === undefined) return select(uri, documentStart);
    this.requested = { address: uri.toString(), seq };
    this.revealRequested(await workspace.openTextDocument(uri));
  }

  private revealRequested(document: TextDocument): void {
    if (this.requested?.address !== document.uri.toString()) return;
    // Only the heading of a message starts with a digit, because headers and bodies are indented.
    const heading = [...document.getText().matchAll(/^\d+/gm)].at(-1);
    if (heading?.[0] !== String(this.requested.seq)) return;
    this.requested = undefined;
    const position = document.positionAt(heading.index);
    select(document.uri, new Selection(position, position));
  }

  /** Reloads the documents of a context's streams. A page that is closed or cannot be read is forgotten, because it is outdated. */
  private async reloadContext(context: string | undefined): Promise<void> {
    const openUris = new Set(workspace.textDocuments.map(({ uri }) => uri.toString()));
    for (const [address, shown] of [...this.pages]) {
      if (!('context' in shown.of) || shown.of.context !== context) continue;
      if (openUris.has(address)) await this.reload(shown).catch(() => undefined);
      if (this.pages.get(address) !== shown) continue;
      this.pages.delete(address);
      this.emitter.fire(shown.uri);
    }
  }

  /** Loads a page. A slow response does not overwrite the response to a later request. */
  private async load(of: MessageOrigin, query: MessageQuery, token?: CancellationToken): Promise<void> {
    const uri = createMessagesUri(of);
    const request = ++this.requestCount;
    this.requested = undefined;
    const page = await this.read(of, query, token);
    const current = this.find(uri);
    if (request > (current?.request ?? 0))
      this.store({ uri, of, query, form: current?.form ?? 'readable', page, request });
  }

  private store(shown: ShownMessages): void {
    const address = shown.uri.toString();
    this.pages.delete(address);
    this.pages.set(address, shown);
    const [oldest] = this.pages.keys();
    if (this.pages.size > maxDocuments && oldest !== undefined) this.pages.delete(oldest);
    this.emitter.fire(shown.uri);
  }
}

/** Moves the cursor of a document's visible editors, and scrolls to it. */
function select(uri: Uri, selection: Selection): void {
  for (const editor of window.visibleTextEditors) {
    if (editor.document.uri.toString() !== uri.toString()) continue;
    editor.selection = selection;
    editor.revealRange(selection, TextEditorRevealType.InCenter);
  }
}

function createMessagesUri(of: MessageOrigin): Uri {
  // The `when` clauses in package.json use the first path segment to determine whether messages can be deleted.
  const [folder, name] =
    'context' in of
      ? ['live', t('Messages of {0} in {1}', of.stream, of.context)]
      : ['backup', t('Messages of {0} in backup {1}', of.stream, basename(of.source))];
  // A slash in a name would be interpreted as a folder separator.
  const path = `/${folder}/${escapeInvisible(name).replaceAll('/', '∕')}`;
  return Uri.from({ scheme: uriSchemes.messages, path, query: JSON.stringify(of) });
}
