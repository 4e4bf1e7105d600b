import { commands, TabInputTextDiff, type Tab, type Uri } from 'vscode';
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
   * Whether the left document is currently empty. A multi-diff editor then shows the configuration as added. A
   * single diff still opens the document, so that later content appears.
   */
  leftIsEmpty?: boolean;
}

/** Names of the two sides in titles, such as `backup 2026-11-23 12:00` or `live in prod`. */
interface DiffSides {
  left: string;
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
 * @returns The key of the editor, as {@link keyOfDiffTab} returns it. Undefined if there are no diffs.
 */
export async function openDiffs(
  diffs: readonly ConfigurationDiff[],
  sides: DiffSides,
  title?: string,
): Promise<string | undefined> {
  const [first] = diffs;
  if (first === undefined) return undefined;
  if (diffs.length === 1) {
    const { name } = first;
    const left = first.left ?? emptyDocumentUri(t('nothing'), name);
    const right = first.right ?? emptyDocumentUri(t('nothing'), name);
    const label = title ?? `${name} (${sides.left}) ↔ ${sides.right}`;
    await commands.executeCommand('vscode.diff', left, right, label);
    return keyOfDiff(label, left);
  }
  const resources = diffs.slice(0, maxDiffs).map(({ left, right, leftIsEmpty }) => {
    const shown = leftIsEmpty === true ? undefined : left;
    const original = shown && right?.scheme === 'file' ? withPathOf(right, shown) : shown;
    return [right ?? shown, original, right && withPathOf(original, right)];
  });
  const truncationNote = diffs.length > maxDiffs ? `, ${t('the first {0} of {1}', maxDiffs, diffs.length)}` : '';
  const label = `${title ?? `${sides.left} ↔ ${sides.right}`}${truncationNote}`;
  await commands.executeCommand('vscode.changes', label, resources);
  return label;
}

/** Returns the key of an editor that {@link openDiffs} opened. */
export function keyOfDiffTab({ input, label }: Tab): string {
  // The API exposes only the label of a multi-diff editor, to which VS Code appends the number of files.
  return input instanceof TabInputTextDiff
    ? keyOfDiff(label, input.original)
    : label.replace(/ ?[(\uff08][^(\uff08]*$/, '');
}

function keyOfDiff(label: string, left: Uri): string {
  return `${label}\0${left.toString()}`;
}
