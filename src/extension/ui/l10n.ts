/** What fills `{0}`, `{1}`, … of a text. */
type Value = string | number | bigint;

type Translate = (message: string, ...values: string[]) => string;

/** Fills in the values, and translates nothing. */
export const inEnglish: Translate = (message, ...values) =>
  message.replace(/\{(\d+)\}/g, (place, index: string) => values[Number(index)] ?? place);

let translate = inEnglish;

/**
 * A text in the language of VS Code. It stands between the texts and `vscode.l10n` so that what words a page or a row runs
 * without VS Code too.
 *
 * @param message English, written out where it is used: it is the key in `l10n/bundle.l10n.json`
 */
export function t(message: string, ...values: Value[]): string {
  return translate(message, ...values.map(String));
}

/** Until this is called all texts are English. */
export function translateBy(translator: Translate): void {
  translate = translator;
}
