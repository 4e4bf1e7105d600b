import { redact, redactName, escapeInvisible } from '../../engine/helpers';

/** Sanitizes one line for display: redacts secrets, escapes invisible characters and disables links. */
export function sanitizeLine(text: string): string {
  return disableLinks(escapeInvisible(redact(text)));
}

/**
 * Sanitizes several lines for display, like {@link sanitizeLine}. Names in the text must already be escaped with `escapeInvisible`, so
 * that they cannot add lines.
 */
export function sanitizeLines(text: string): string {
  return disableLinks(redact(text).split('\n').map(escapeInvisible).join('\n'));
}

/** Sanitizes a name that users select or search by. */
export function sanitizeName(name: string): string {
  return escapeInvisible(redactName(name));
}

/**
 * Escapes `$(name)` in a VS Code label so that it is shown as text. Otherwise it would render as an icon, or as nothing
 * if there is no such icon, and stream `ORDERS$(x)` would look like `ORDERS`.
 */
export function escapeIcons(label: string): string {
  return label.replaceAll('$(', '\\$(');
}

/**
 * Disables Markdown links. VS Code renders `[text](command:…)` as a link in notifications, progress messages and
 * prompts, and a click runs the command with its arguments. Names and errors in these texts come from untrusted folders
 * and servers.
 */
function disableLinks(text: string): string {
  return text.replaceAll('](', '] (');
}
