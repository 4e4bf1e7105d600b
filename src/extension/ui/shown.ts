import { redact, redactName, visible } from '../../engine';

/** Sanitizes one line for display: redacts secrets, escapes invisible characters and disables links. */
export function shown(text: string): string {
  return withoutLinks(visible(redact(text)));
}

/**
 * Sanitizes several lines for display, like {@link shown}. Names in the text must already be escaped with `visible`, so
 * that they cannot add lines.
 */
export function shownLines(text: string): string {
  return withoutLinks(redact(text).split('\n').map(visible).join('\n'));
}

/** Sanitizes a name that users select or search by. */
export function shownName(name: string): string {
  return visible(redactName(name));
}

/**
 * Escapes `$(name)` in a VS Code label so that it is shown as text. Otherwise it would render as an icon, or as nothing
 * if there is no such icon, and stream `ORDERS$(x)` would look like `ORDERS`.
 */
export function withoutIcons(label: string): string {
  return label.replaceAll('$(', '\\$(');
}

/**
 * Disables Markdown links. VS Code renders `[text](command:…)` as a link in notifications, progress messages and
 * prompts, and a click runs the command with its arguments. Names and errors in these texts come from untrusted folders
 * and servers.
 */
function withoutLinks(text: string): string {
  return text.replaceAll('](', '] (');
}
