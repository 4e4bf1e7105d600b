import { window, type DecorationRenderOptions, type TextEditorDecorationType } from 'vscode';

/** The appearance of existing text. It cannot add text, which would bypass the redaction of secrets. */
export type TextStyleOptions = Omit<DecorationRenderOptions, 'before' | 'after' | 'light' | 'dark'>;

/** Creates a decoration type that changes the appearance of text in an editor. */
export function createTextStyle(options: TextStyleOptions): TextEditorDecorationType {
  return window.createTextEditorDecorationType(options);
}
