import { EventEmitter, languages, Uri, window, workspace, type Disposable, type Event } from 'vscode';
import type { RestoreResult, StreamRestoreResult } from '../../../engine';
import { uriSchemes } from '../../ids';
import { countOf } from '../../ui/format';
import type { LiveStream } from '../../ui/informationText';
import { t } from '../../ui/l10n';
import { restoredStreams, type RestoredStream } from './restoredStreams';

export interface ResultPage {
  uri: Uri;
  context: string;
  /** What people call the backups that it was restored from. */
  from: string;
  streams: RestoredStream[];
  /** Those that were to be restored, and that the server has not taken. */
  lacking: StreamRestoreResult[];
  at: Date;
}

/** Reads a restored stream from its server. */
export type ReadRestored = (context: string, stream: string) => Promise<LiveStream>;

/** Pages kept for this window, so that an editor that is opened again still shows its own. */
const pagesKept = 20;

/** The result pages of this window: what a restore brought, to be shown by the editor that knows how. */
export class ResultPages implements Disposable {
  private readonly pages = new Map<string, ResultPage>();
  private readonly emitter = new EventEmitter<Uri>();
  readonly onDidChange: Event<Uri> = this.emitter.event;

  constructor(private readonly read: ReadRestored) {}

  find(uri: Uri): ResultPage | undefined {
    return this.pages.get(uri.toString());
  }

  /** Makes the page of a restore and shows it. The focus stays where it is: by now the person may be at something else. */
  async open(context: string, from: string, result: RestoreResult): Promise<ResultPage> {
    const streams = await restoredStreams(result.streams, (stream) => this.read(context, stream));
    const [first] = streams;
    const what =
      streams.length === 1 && first !== undefined
        ? t('Stream {0}', first.result.restoredAs)
        : countOf(streams.length, 'Stream');
    const at = new Date();
    const path = `/${t('Information for {0}', what).replaceAll('/', '∕')}`;
    const uri = Uri.from({ scheme: uriSchemes.result, path, query: String(at.getTime()) });
    const lacking = result.streams.filter(
      ({ outcome, actual }) => (outcome === 'failed' || outcome === 'cancelled') && actual === undefined,
    );
    const page = { uri, context, from, streams, lacking, at };
    this.keep(page);
    await this.show(page, { preserveFocus: true });
    return page;
  }

  async show(page: ResultPage, { preserveFocus = false } = {}): Promise<void> {
    const document = await workspace.openTextDocument(page.uri);
    await languages.setTextDocumentLanguage(document, 'jetstream-result');
    await window.showTextDocument(document, { preview: true, preserveFocus });
  }

  dispose(): void {
    this.emitter.dispose();
  }

  private keep(page: ResultPage): void {
    this.pages.set(page.uri.toString(), page);
    const [oldest] = this.pages.keys();
    if (this.pages.size > pagesKept && oldest !== undefined) this.pages.delete(oldest);
  }
}
