import { workspace, type Disposable, type Event, type TextDocument, type Uri } from 'vscode';
import { mapYielding, redact } from '../../../engine/helpers';
import { uriSchemes } from '../../ids';
import { Disposables } from '../../services/disposables';
import { registerDocumentProvider } from '../../ui/documents';
import { layOutLine, styleInformation, type PageLine, type ShownLine } from './pageLine';

/** The source of the pages of one URI scheme. */
export interface PageProvider {
  onDidChange?: Event<Uri>;
  /** Returns the lines of a page. A string is shown unchanged, without styles. */
  render(uri: Uri): string | readonly PageLine[] | Promise<readonly PageLine[]>;
  /** Whether to skip redaction, because the user asked to see stored data. */
  isShownAsStored?: boolean;
}

/** Provides pages as read-only documents, and keeps the styles and buttons of their lines while they are open. */
export class PageTexts implements Disposable {
  private readonly owned = new Disposables();
  private readonly linesByUri = new Map<string, readonly ShownLine[]>();

  constructor() {
    this.owned.add(
      workspace.onDidCloseTextDocument(({ uri, isClosed }) => {
        // The event also fires when the language of a document changes.
        if (isClosed) this.linesByUri.delete(uri.toString());
      }),
    );
  }

  register(scheme: string, provider: PageProvider): Disposable {
    const filter = provider.isShownAsStored ? undefined : redact;
    const provideTextDocumentContent = async (uri: Uri) => {
      const page = await provider.render(uri);
      if (typeof page === 'string') {
        this.linesByUri.delete(uri.toString());
        return page;
      }
      // Redact each line here. Redacting the finished text would move the buttons.
      const lines = await mapYielding(page, (line) => layOutLine(line, filter));
      this.linesByUri.set(uri.toString(), lines);
      return lines.map(({ text }) => text).join('\n');
    };
    const events = provider.onDidChange === undefined ? {} : { onDidChange: provider.onDidChange };
    return registerDocumentProvider(scheme, { ...events, provideTextDocumentContent }, 'asStored');
  }

  /** Returns the lines of a page, or undefined for any other document. */
  linesOf(document: TextDocument): readonly ShownLine[] | undefined {
    const isLiveInformation = document.uri.scheme === uriSchemes.live && document.languageId === 'jetstream-result';
    if (!isLiveInformation) return this.linesByUri.get(document.uri.toString());
    return styleInformation(document.getText().split(/\r?\n/));
  }

  dispose(): void {
    this.owned.dispose();
  }
}

/** Returns whether a document shows a line. VS Code updates a document some time after its page is rendered. */
export function showsLine(document: TextDocument, index: number, { text }: ShownLine): boolean {
  return index < document.lineCount && document.lineAt(index).text === text;
}
