import { escapeInvisible, ShellCommand } from '../../../engine/helpers';
import type { StepButton } from '../../ui/stepButtons';

/** The meaning of a line, which determines its color and weight. `error` also marks data loss. */
export type LineStyle = 'heading' | 'detail' | 'code' | 'success' | 'warning' | 'error';

/** A button in the text of a page. */
export interface PageButton extends StepButton {
  /** Whether this is a main action, which is shown as a filled button. */
  isPrimary?: boolean;
  /**
   * Dialog that confirms a click. Required if the command can do harm without a prompt of its own, because a text
   * editor reports the press of a mouse button, which may also be the start of a selection.
   */
  clickConfirmation?: { question: string; detail: string; button: string };
}

interface TextLine {
  text: string;
  style?: LineStyle;
}

interface ButtonLine {
  indent: number;
  buttons: readonly PageButton[];
}

/**
 * One line of a page. Styles and buttons come only from this structure, so no text from a server or a file can imitate
 * them.
 */
export type PageLine = string | TextLine | ButtonLine | ShellCommand;

/** A button and the columns that it covers, including one space of padding on each side. */
interface PlacedButton extends PageButton {
  start: number;
  end: number;
}

/** A line as the editor shows it. */
export interface ShownLine extends TextLine {
  buttons?: readonly PlacedButton[];
}

/** Maximum width of a line of buttons, so that an editor that fills half of a small window does not wrap a button. */
const maxButtonLineWidth = 50;

/** Returns a line with a style. */
export function styled(style: LineStyle | undefined, text: string): PageLine {
  return style === undefined ? text : { text, style };
}

/** Arranges buttons in as many lines as they need, with an empty line between two lines. */
export function arrangeButtons(buttons: readonly PageButton[], indent = 0): PageLine[] {
  const rows: PageButton[][] = [];
  for (const button of buttons) {
    const row = rows.at(-1);
    const isFull =
      row === undefined || layOutLine({ indent, buttons: [...row, button] }).text.length > maxButtonLineWidth;
    if (isFull) rows.push([button]);
    else row.push(button);
  }
  return rows.flatMap((row, index) => [...(index === 0 ? [] : ['']), { indent, buttons: row }]);
}

/** Escapes invisible characters, so that a name cannot add a line. */
export function escapeLine(line: PageLine): PageLine {
  if (typeof line === 'string') return escapeInvisible(line);
  return 'text' in line ? { ...line, text: escapeInvisible(line.text) } : line;
}

/**
 * Returns the text of a line and the positions of its buttons.
 *
 * @param filter Transforms text before it is positioned, for example to redact secrets.
 */
export function layOutLine(line: PageLine, filter = (text: string) => text): ShownLine {
  if (typeof line === 'string') return { text: filter(line) };
  if (line instanceof ShellCommand) return { text: line.toString(), style: 'code' };
  if ('text' in line) return { ...line, text: filter(line.text) };
  let text = ' '.repeat(line.indent);
  const buttons = line.buttons.map((button, index): PlacedButton => {
    if (index > 0) text += ' ';
    const start = text.length;
    text += ` ${escapeInvisible(filter(button.title))} `;
    return { ...button, start, end: text.length };
  });
  return { text, buttons };
}

/**
 * Returns the button at a cursor position. The edges do not count, because a click in the margin or after the end of a
 * line also puts the cursor there.
 */
export function findButtonAt({ buttons }: ShownLine, column: number): PlacedButton | undefined {
  return buttons?.find(({ start, end }) => start < column && column < end);
}

/** Marks the headings in the details of a stream or consumer. A heading is not indented and stands between empty lines. */
export function styleInformation(lines: readonly string[]): TextLine[] {
  return lines.map((text, index) =>
    /^\S/.test(text) && !lines[index - 1] && !lines[index + 1] ? { text, style: 'heading' } : { text },
  );
}
