import { EventEmitter, languages, Uri, window, workspace, type Disposable, type Event } from 'vscode';
import type { RestoreResult, StreamRestoreResult } from '../../../engine';
import { uriSchemes } from '../../ids';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { LiveStream } from '../../ui/texts/informationText';
import { isUnmatched, readRestoredStreams, type RestoredStream } from './restoredStreams';

export interface ResultPage {
  uri: Uri;
  context: string;
  /** Display name of the backups that the streams were restored from. */
  from: string;
  streams: RestoredStream[];
  /** Streams that were not restored because their restore failed or was canceled. */
  lacking: StreamRestoreResult[];
  /** Sentences about requested data that the restore left out. */
  gaps?: readonly string[];
  at: Date;
}

/** Reads a restored stream from its server. */
type ReadRestoredStream = (context: string, stream: string) => Promise<LiveStream>;

/** Maximum number of result documents kept in this window, so that a reopened editor still shows its content. */
const maxPages = 20;

/** Holds the restore results of this window, which the result document provider renders. */
export class ResultPages implements Disposable {
  private readonly pages = new Map<string, ResultPage>();
  private readonly emitter = new EventEmitter<Uri>();
  readonly onDidChange: Event<Uri> = this.emitter.event;

  constructor(private readonly read: ReadRestoredStream) {}

  find(uri: Uri): ResultPage | undefined {
    return this.pages.get(uri.toString());
  }

  /**
   * Creates and shows the result document of a restore. The document does not take focus, because the user may be doing
   * something else when the restore ends.
   */
  async open(context: string, from: string, result: RestoreResult): Promise<void> {
    const streams = await readRestoredStreams(result.streams, (stream) => this.read(context, stream));
    const [first] = streams;
    const streamsLabel =
      streams.length === 1 && first !== undefined
        ? t('Stream {0}', first.result.restoredAs)
        : countOf(streams.length, 'Stream');
    const at = new Date();
    const path = `/${t('Information for {0}', streamsLabel).replaceAll('/', '∕')}`;
    const uri = Uri.from({ scheme: uriSchemes.result, path, query: String(at.getTime()) });
    const unrestored = result.streams.filter(
      ({ outcome, actual }) => (outcome === 'failed' || outcome === 'cancelled') && actual === undefined,
    );
    const { gaps = [] } = result;
    const page = { uri, context, from, streams, lacking: unrestored, gaps, at };
    this.store(page);
    const document = await workspace.openTextDocument(page.uri);
    await languages.setTextDocumentLanguage(document, 'jetstream-result');
    // The next document replaces a preview, and no command opens the report again.
    const hasProblems = unrestored.length + gaps.length > 0 || streams.some((each) => isUnmatched(each.result));
    await window.showTextDocument(document, { preview: !hasProblems, preserveFocus: true });
  }

  dispose(): void {
    this.emitter.dispose();
  }

  private store(page: ResultPage): void {
    this.pages.set(page.uri.toString(), page);
    const [oldest] = this.pages.keys();
    if (this.pages.size > maxPages && oldest !== undefined) this.pages.delete(oldest);
  }
}
