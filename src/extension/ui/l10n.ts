/** A value for the placeholders `{0}`, `{1}`, … of a message. */
type PlaceholderValue = string | number | bigint;

type Translate = (message: string, ...values: string[]) => string;

/** Substitutes the placeholders without translating the message. */
export const formatUntranslated: Translate = (message, ...values) =>
  message.replace(/\{(\d+)\}/g, (placeholder, index: string) => values[Number(index)] ?? placeholder);

let translate = formatUntranslated;

/**
 * Translates a message into VS Code's display language. It wraps `vscode.l10n` so that code that builds document and
 * tree item text also runs without VS Code.
 *
 * @param message The English text, as a string literal at the call site. It is the key in `l10n/bundle.l10n.json`.
 */
export function t(message: string, ...values: PlaceholderValue[]): string {
  return translate(message, ...values.map(String));
}

/** Sets the translator. All messages are in English until this is called. */
export function setTranslator(translator: Translate): void {
  translate = translator;
}
