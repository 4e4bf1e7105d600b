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
import { listMisspelledNames, listQuantities, type WrittenQuantity } from '../../../engine';
import type { ConfigurationFolders } from '../../services/configuration/configurationFolders';
import { isConfigurationDocument, jsonSelector } from '../../services/configuration/isConfigurationDocument';
import { t } from '../../ui/l10n';

/**
 * Registers inlay hints that show the numbers of a configuration in readable units, and quick fixes that replace text
 * such as `"7d"` with its number, and a misspelled field name with the right one.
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
        provideCodeActions: (document, { start, end }, { diagnostics }) => {
          const lines = document.lineAt(start).range.union(document.lineAt(end).range);
          return [
            ...findMisspelledNames(document, folders, lines),
            ...findQuantities(document, folders, lines),
          ].flatMap((each) => createFix(document, each, diagnostics) ?? []);
        },
      },
      { providedCodeActionKinds: [CodeActionKind.QuickFix] },
    ),
  );
}

type LocatedText = WrittenQuantity & { range: Range };

function findQuantities(document: TextDocument, folders: ConfigurationFolders, within: Range): LocatedText[] {
  return locate(document, listQuantities(document.getText(), isConfigurationDocument(document, folders)), within);
}

function findMisspelledNames(document: TextDocument, folders: ConfigurationFolders, within: Range): LocatedText[] {
  const names = isConfigurationDocument(document, folders) ? listMisspelledNames(document.getText()) : [];
  const fixes = names.map((each) => ({ ...each, label: undefined, replacement: `"${each.intended}"` }));
  return locate(document, fixes, within);
}

function locate(document: TextDocument, texts: readonly WrittenQuantity[], within: Range): LocatedText[] {
  const start = document.offsetAt(within.start);
  const end = document.offsetAt(within.end);
  return texts
    .filter(({ offset, length }) => offset <= end && offset + length >= start)
    .map((each) => ({
      ...each,
      range: new Range(document.positionAt(each.offset), document.positionAt(each.offset + each.length)),
    }));
}

function createFix(
  document: TextDocument,
  { range, label, replacement }: LocatedText,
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
