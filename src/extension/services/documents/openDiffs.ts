import { commands, type Uri } from 'vscode';
import { t } from '../../ui/l10n';
import { emptyDocumentUri, withPathOf } from './uris';

/** Maximum number of diffs in one editor, because VS Code loads both sides of every diff. */
const maxDiffs = 100;

/**
 * The two sides of one stream or consumer configuration. If a side is omitted, the configuration was added or removed.
 */
export interface ConfigurationDiff {
  /** File name, such as `stream_ORDERS.json`. */
  name: string;
  left?: Uri;
  right?: Uri;
  /**
   * Whether the right document is currently empty. A multi-diff editor then shows the configuration as removed. A
   * single diff still opens the document, so that later content appears.
   */
  rightIsEmpty?: boolean;
}

/** Names of the two sides in titles, such as `backup 2026-11-23 12:00` or `live in prod`. */
interface DiffSides {
  /** Name of the left side. Omitted if the file name is sufficient. */
  left?: string;
  right: string;
}

/**
 * Opens configuration diffs: a single one in the diff editor, or several in one multi-diff editor. If there are too
 * many, the title states how many are shown.
 *
 * Each side is a file or a document from `liveUri` (the live configuration) or `backupUri` (a configuration inside a
 * set or an archive). Pass the other side to `liveUri` as `form`, so that only real differences appear:
 *
 * ```ts
 * const file = Uri.file(path);
 * const live = liveUri({ context, stream, form: file });
 * await openDiffs([{ name: basename(path), left: live, right: file }], { left: `live in ${context}`, right: 'file' });
 * ```
 *
 * @param title Title of a multi-diff editor. Default: built from the names of the sides.
 */
export async function openDiffs(diffs: readonly ConfigurationDiff[], sides: DiffSides, title?: string): Promise<void> {
  const [first] = diffs;
  if (first === undefined) return;
  if (diffs.length === 1) {
    const { name } = first;
    const left = first.left ?? emptyDocumentUri(t('nothing'), name);
    const right = first.right ?? emptyDocumentUri(t('nothing'), name);
    const leftTitle = sides.left === undefined ? name : `${name} (${sides.left})`;
    await commands.executeCommand('vscode.diff', left, right, title ?? `${leftTitle} ↔ ${sides.right}`);
    return;
  }
  const resources = diffs.slice(0, maxDiffs).map(({ left, right, rightIsEmpty }) => {
    const shown = rightIsEmpty === true ? undefined : right;
    const original = left && shown?.scheme === 'file' ? withPathOf(shown, left) : left;
    return [shown ?? left, original, shown && withPathOf(original, shown)];
  });
  // VS Code appends the number of files to the title.
  const truncationNote = diffs.length > maxDiffs ? `, ${t('the first {0} of {1}', maxDiffs, diffs.length)}` : '';
  const defaultTitle = `${sides.left ?? t('files')} ↔ ${sides.right}`;
  await commands.executeCommand('vscode.changes', `${title ?? defaultTitle}${truncationNote}`, resources);
}
