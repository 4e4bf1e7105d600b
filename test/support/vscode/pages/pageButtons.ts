import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { commands, Selection, window, type TextEditor, type Uri } from 'vscode';
import { eventually } from '../../eventually';

/**
 * Waits until the active editor shows a button with this title, and returns the editor and a position in the button.
 *
 * @param uri The page that must be active. Default: any page.
 */
export function findPageButton(title: string, uri?: Uri): Promise<{ editor: TextEditor; cursor: Selection }> {
  return eventually(() => locateButton(title, uri));
}

/** Presses a button of the active page as the Enter key does. Does not wait for the button's command to end. */
export async function pressPageButton(title: string, uri?: Uri): Promise<void> {
  // A key press is an event of its own, so the extension has handled an earlier answer to a prompt by then.
  await setImmediate();
  await eventually(() => {
    const { editor, cursor } = locateButton(title, uri);
    editor.selection = cursor;
    void commands.executeCommand('jetstream.page.pressButton');
    // A press moves the cursor to the start of the line. It is ignored while the document is being updated.
    assert.equal(editor.selection.active.character, 0, `${title} is not a button`);
  });
}

function locateButton(title: string, uri: Uri | undefined): { editor: TextEditor; cursor: Selection } {
  const editor = window.activeTextEditor ?? assert.fail('no text editor is active');
  const { document } = editor;
  if (uri !== undefined) assert.equal(document.uri.toString(), uri.toString());
  const text = document.getText();
  // A button is padded with spaces, and is at least three spaces away from the next one.
  const match = new RegExp(`(?<=^ +| {3})${title.replace(/\W/g, '\\$&')}(?= $| {3})`, 'm').exec(text);
  assert.ok(match, `no button is titled ${title} in:\n${text}`);
  const position = document.positionAt(match.index);
  return { editor, cursor: new Selection(position, position) };
}
