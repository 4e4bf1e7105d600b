import { randomUUID } from 'node:crypto';
import { commands, Uri, type TextDocumentContentProvider } from 'vscode';
import { uriSchemes } from '../ids';
import { t } from './l10n';
import { sanitizeName } from './sanitize';

/** Maximum number of reports kept in this window, so that a reopened preview still shows its content. */
const maxReports = 20;

/** Shows reports as rendered Markdown, and provides their text as read-only documents. */
export class MarkdownReports implements TextDocumentContentProvider {
  private readonly reports = new Map<string, string>();

  /** Opens a report as a preview or, if the built-in Markdown extension is disabled, as text. */
  async show(title: string, markdown: string): Promise<void> {
    // A slash in the title would be treated as a path separator.
    const path = `/${sanitizeName(title).replaceAll('/', '∕')}.md`;
    const uri = Uri.from({ scheme: uriSchemes.report, path, query: randomUUID() });
    this.reports.set(uri.query, markdown);
    for (const key of [...this.reports.keys()].slice(0, -maxReports)) this.reports.delete(key);
    await commands
      .executeCommand('markdown.showPreview', uri)
      .then(undefined, () => commands.executeCommand('vscode.open', uri));
  }

  provideTextDocumentContent({ query }: Uri): string {
    return this.reports.get(query) ?? t('This report is no longer available. Run its command again.');
  }
}
