import { basename } from 'node:path';
import {
  EventEmitter,
  languages,
  Selection,
  Uri,
  window,
  workspace,
  type CancellationToken,
  type Disposable,
  type Event,
} from 'vscode';
import { BackupError, visible, type BackedUpStream, type MessagePage, type MessageQuery } from '../../../engine';
import { uriSchemes } from '../../ids';
import { t } from '../../ui/l10n';

/** Whose messages: those of a stream on a server, or in a backup. */
export type MessageOrigin = { context: string; stream: string } | BackedUpStream;

/** How bodies are shown: as JSON or text where they are, or all byte by byte. */
export type BodyForm = 'readable' | 'bytes';

/** A document that shows some messages, and leads to those before and after them. */
export interface ShownMessages {
  uri: Uri;
  of: MessageOrigin;
  query: MessageQuery;
  form: BodyForm;
  page: MessagePage;
  /** The number of the request that it answers. */
  request: number;
}

type ReadMessages = (of: MessageOrigin, query: MessageQuery, token?: CancellationToken) => Promise<MessagePage>;

/** Documents kept for this window, so that an editor that is opened again still shows its own. */
const documentsKept = 20;

const top = new Selection(0, 0, 0, 0);

/** The documents with messages of this window. */
export class MessagePages implements Disposable {
  private readonly pages = new Map<string, ShownMessages>();
  private requests = 0;
  private readonly emitter = new EventEmitter<Uri>();
  readonly onDidChange: Event<Uri> = this.emitter.event;

  constructor(private readonly read: ReadMessages) {}

  find(uri: Uri | string): ShownMessages | undefined {
    return this.pages.get(uri.toString());
  }

  /**
   * That of an address, else the one that is being read.
   *
   * @throws BackupError `invalidOption` where there is none
   */
  shown(uri = window.activeTextEditor?.document.uri.toString()): ShownMessages {
    const shown = uri === undefined ? undefined : this.find(uri);
    if (shown !== undefined) return shown;
    throw new BackupError('invalidOption', t('Open the messages of a stream first, by JetStream: Show Messages.'));
  }

  /** Reads messages and shows them, in the editor that is open for their stream if there is one. */
  async open(of: MessageOrigin, query: MessageQuery, token?: CancellationToken): Promise<void> {
    const uri = uriOf(of);
    await this.load(of, query, token);
    const document = await workspace.openTextDocument(uri);
    await languages.setTextDocumentLanguage(document, 'jetstream-messages');
    await window.showTextDocument(document, { preview: false, selection: top });
  }

  /** Shows others in its place, from their first line. */
  async turn({ of, uri }: ShownMessages, query: MessageQuery): Promise<void> {
    await this.load(of, query);
    for (const editor of window.visibleTextEditors) {
      if (editor.document.uri.toString() !== uri.toString()) continue;
      editor.selection = top;
      editor.revealRange(top);
    }
  }

  /** Shows what is at its place now. */
  async readAgain({ of, query }: ShownMessages): Promise<void> {
    await this.load(of, query);
  }

  setForm(shown: ShownMessages, form: BodyForm): void {
    this.keep({ ...shown, form });
  }

  dispose(): void {
    this.emitter.dispose();
  }

  /** A slow answer does not replace one that was asked for after it. */
  private async load(of: MessageOrigin, query: MessageQuery, token?: CancellationToken): Promise<void> {
    const [uri, request] = [uriOf(of), ++this.requests];
    const page = await this.read(of, query, token);
    const now = this.find(uri);
    if (request > (now?.request ?? 0)) this.keep({ uri, of, query, form: now?.form ?? 'readable', page, request });
  }

  private keep(shown: ShownMessages): void {
    const address = shown.uri.toString();
    this.pages.delete(address);
    this.pages.set(address, shown);
    const [oldest] = this.pages.keys();
    if (this.pages.size > documentsKept && oldest !== undefined) this.pages.delete(oldest);
    this.emitter.fire(shown.uri);
  }
}

function uriOf(of: MessageOrigin): Uri {
  // The manifest tells by the folder where messages can be deleted.
  const [folder, name] =
    'context' in of
      ? ['live', t('Messages of {0} in {1}', of.stream, of.context)]
      : ['backup', t('Messages of {0} in backup {1}', of.stream, basename(of.source))];
  // A slash in a name would be a folder.
  const path = `/${folder}/${visible(name).replaceAll('/', '∕')}`;
  return Uri.from({ scheme: uriSchemes.messages, path, query: JSON.stringify(of) });
}
