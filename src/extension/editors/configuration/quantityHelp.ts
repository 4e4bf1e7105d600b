import {
  CodeAction,
  CodeActionKind,
  Disposable,
  InlayHint,
  languages,
  Range,
  WorkspaceEdit,
  type Diagnostic,
  type TextDocument,
} from 'vscode';
import { listQuantities, type WrittenQuantity } from '../../../engine';
import type { ConfigurationFolders } from '../../services/configuration/configurationFolders';
import { isConfigurationDocument, jsonSelector } from '../../services/configuration/isConfigurationDocument';
import { t } from '../../ui/l10n';

/**
 * Registers inlay hints that show the numbers of a configuration in readable units, and a quick fix that replaces text
 * such as `"7d"` with its number.
 */
export function registerQuantityHelp(folders: ConfigurationFolders): Disposable {
  return Disposable.from(
    languages.registerInlayHintsProvider(jsonSelector, {
      provideInlayHints: (document, range) =>
        findQuantities(document, folders, range).flatMap(({ label, replacement, range: { end } }) =>
          label === undefined || replacement !== undefined
            ? []
            : Object.assign(new InlayHint(end, label), { paddingLeft: true }),
        ),
    }),
    languages.registerCodeActionsProvider(
      jsonSelector,
      {
        // Offer the fixes of whole lines, so that the cursor can be on the field's name or after the comma.
        provideCodeActions: (document, { start, end }, { diagnostics }) =>
          findQuantities(document, folders, document.lineAt(start).range.union(document.lineAt(end).range)).flatMap(
            (quantity) => createFix(document, quantity, diagnostics) ?? [],
          ),
      },
      { providedCodeActionKinds: [CodeActionKind.QuickFix] },
    ),
  );
}

type LocatedQuantity = WrittenQuantity & { range: Range };

function findQuantities(document: TextDocument, folders: ConfigurationFolders, within: Range): LocatedQuantity[] {
  const start = document.offsetAt(within.start);
  const end = document.offsetAt(within.end);
  return listQuantities(document.getText(), isConfigurationDocument(document, folders))
    .filter(({ offset, length }) => offset <= end && offset + length >= start)
    .map((each) => ({
      ...each,
      range: new Range(document.positionAt(each.offset), document.positionAt(each.offset + each.length)),
    }));
}

function createFix(
  document: TextDocument,
  { range, label, replacement }: LocatedQuantity,
  diagnostics: readonly Diagnostic[],
): CodeAction | undefined {
  if (replacement === undefined) return undefined;
  const written = document.getText(range);
  const title =
    label === undefined
      ? t('Change {0} to {1}', written, replacement)
      : t('Change {0} to {1} ({2})', written, replacement, label);
  const fix = new CodeAction(title, CodeActionKind.QuickFix);
  fix.edit = new WorkspaceEdit();
  fix.edit.replace(document.uri, range, replacement);
  fix.diagnostics = diagnostics.filter((each) => each.range.intersection(range) !== undefined);
  fix.isPreferred = true;
  return fix;
}
