import { Range, ThemeColor, window, workspace, type Disposable, type TextEditor } from 'vscode';
import { Disposables } from '../../services/disposables';
import { createTextStyle, type TextStyleOptions } from '../../ui/createTextStyle';
import { findButtonAt, type LineStyle, type ShownLine } from './pageLine';
import { showsLine, type PageTexts } from './pageTexts';

type Decoration = LineStyle | 'primaryButton' | 'secondaryButton' | 'focusedButton';

const button = { cursor: 'pointer', borderRadius: '3px', borderStyle: 'solid', borderWidth: '1px' };

const renderOptions: Readonly<Record<Decoration, TextStyleOptions>> = {
  heading: { color: new ThemeColor('editor.foreground'), fontWeight: 'bold' },
  detail: { color: new ThemeColor('descriptionForeground') },
  code: { color: new ThemeColor('terminal.ansiCyan') },
  success: { color: new ThemeColor('charts.green') },
  warning: { color: new ThemeColor('editorWarning.foreground') },
  error: { color: new ThemeColor('editorError.foreground') },
  primaryButton: {
    ...button,
    color: new ThemeColor('button.foreground'),
    backgroundColor: new ThemeColor('button.background'),
    borderColor: new ThemeColor('button.border'),
    fontWeight: 'bold',
  },
  secondaryButton: {
    ...button,
    color: new ThemeColor('textLink.foreground'),
    borderColor: new ThemeColor('textLink.foreground'),
  },
  focusedButton: { outlineColor: new ThemeColor('editor.foreground'), outlineStyle: 'solid', outlineWidth: '2px' },
};

/**
 * Number of lines that are decorated before and after the visible ones. The result of a large restore has too many
 * lines to decorate them all.
 */
const marginLineCount = 300;

/** Shows the styles and buttons of pages in the colors of the current theme. */
export function registerPageDecorations(texts: PageTexts): Disposable {
  const owned = new Disposables();
  const types = Object.entries(renderOptions).map(
    ([name, options]) => [name, owned.add(createTextStyle(options))] as const,
  );
  const decorate = (editor: TextEditor) => {
    const lines = texts.linesOf(editor.document);
    if (lines === undefined) return;
    const decorations = listDecorations(editor, lines);
    for (const [name, type] of types) {
      editor.setDecorations(
        type,
        decorations.flatMap(([decoration, range]) => (decoration === name ? range : [])),
      );
    }
  };
  owned.add(window.onDidChangeVisibleTextEditors((editors) => editors.forEach(decorate)));
  owned.add(window.onDidChangeTextEditorVisibleRanges(({ textEditor }) => decorate(textEditor)));
  owned.add(window.onDidChangeTextEditorSelection(({ textEditor }) => decorate(textEditor)));
  owned.add(
    workspace.onDidChangeTextDocument(({ document }) =>
      window.visibleTextEditors.filter((editor) => editor.document === document).forEach(decorate),
    ),
  );
  return owned;
}

function listDecorations(
  { document, visibleRanges, selection }: TextEditor,
  lines: readonly ShownLine[],
): [Decoration, Range][] {
  const first = Math.max(0, (visibleRanges[0]?.start.line ?? 0) - marginLineCount);
  const last = (visibleRanges.at(-1)?.end.line ?? 0) + marginLineCount;
  const decorations: [Decoration, Range][] = [];
  for (const [offset, line] of lines.slice(first, last + 1).entries()) {
    const index = first + offset;
    if (!showsLine(document, index, line)) continue;
    if (line.style !== undefined) decorations.push([line.style, new Range(index, 0, index, line.text.length)]);
    const hasCursor = selection.isEmpty && selection.active.line === index;
    const focused = hasCursor ? findButtonAt(line, selection.active.character) : undefined;
    for (const each of line.buttons ?? []) {
      const range = new Range(index, each.start, index, each.end);
      decorations.push([each.isPrimary ? 'primaryButton' : 'secondaryButton', range]);
      if (each === focused) decorations.push(['focusedButton', range]);
    }
  }
  return decorations;
}
