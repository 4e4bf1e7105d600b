import {
  commands,
  Disposable,
  Position,
  Selection,
  TextEditorRevealType,
  TextEditorSelectionChangeKind,
  window,
  type TextEditor,
} from 'vscode';
import { confirm } from '../../ui/questions/ask';
import { findButtonAt, type PageButton } from './pageLine';
import { showsLine, type PageTexts } from './pageTexts';

/**
 * Makes the buttons of pages work with the mouse, and with the keys that `package.json` binds: Tab, Shift+Tab and Enter.
 * VS Code has no click event for a text editor, so a click is a cursor move that the mouse caused.
 */
export function registerPageButtons(texts: PageTexts): Disposable {
  const registerKey = (name: string, run: (editor: TextEditor) => unknown) =>
    commands.registerTextEditorCommand(`jetstream.page.${name}`, (editor) => void run(editor));
  return Disposable.from(
    window.onDidChangeTextEditorSelection(async ({ kind, textEditor }) => {
      if (kind === TextEditorSelectionChangeKind.Mouse) await pressButton(texts, textEditor, 'mouse');
    }),
    registerKey('pressButton', (editor) => pressButton(texts, editor, 'keyboard')),
    registerKey('focusNextButton', (editor) => focusButton(texts, editor, 'next')),
    registerKey('focusPreviousButton', (editor) => focusButton(texts, editor, 'previous')),
  );
}

/** Runs the command of the button that contains the cursor, if there is one. */
async function pressButton(texts: PageTexts, editor: TextEditor, device: 'mouse' | 'keyboard'): Promise<void> {
  const { document, selection, selections } = editor;
  const lines = texts.linesOf(document);
  const line = lines?.[selection.active.line];
  if (line === undefined || !selection.isEmpty || selections.length > 1) return;
  const button = findButtonAt(line, selection.active.character);
  if (button === undefined || !showsLine(document, selection.active.line, line)) return;
  // Move the cursor off the button. A second click would otherwise not move it, and a second Enter would press the
  // button that takes this one's place.
  editor.selection = new Selection(selection.active.line, 0, selection.active.line, 0);
  if (device === 'mouse' && button.clickConfirmation !== undefined) {
    const { question, detail, button: title } = button.clickConfirmation;
    // The confirmation does not apply to a page that changed while the dialog was open.
    if (!(await confirm(question, detail, title)) || texts.linesOf(document) !== lines) return;
  }
  await runCommand(button);
}

async function runCommand({ command, targets }: PageButton): Promise<void> {
  await commands.executeCommand(command, targets[0], targets);
}

/** Moves the cursor to the next or previous button, and wraps around at the ends of the page. */
function focusButton(texts: PageTexts, editor: TextEditor, direction: 'next' | 'previous'): void {
  const cursor = editor.selection.active;
  const positions = (texts.linesOf(editor.document) ?? []).flatMap(({ buttons = [] }, index) =>
    buttons.map(({ start }) => new Position(index, start + 1)),
  );
  const target =
    direction === 'next'
      ? (positions.find((each) => each.isAfter(cursor)) ?? positions[0])
      : (positions.findLast((each) => each.isBefore(cursor)) ?? positions.at(-1));
  if (target === undefined) return;
  editor.selection = new Selection(target, target);
  editor.revealRange(editor.selection, TextEditorRevealType.InCenterIfOutsideViewport);
}
