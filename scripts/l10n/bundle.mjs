import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readTexts } from './readTexts.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Path of the English bundle, which is the source for translations. */
export const bundlePath = join(root, 'l10n', 'bundle.l10n.json');

/**
 * Returns the sorted localization bundle extracted from the extension's source code, and a list of the strings that
 * cannot be translated.
 */
export function bundleOfSource() {
  const texts = readdirSync(join(root, 'src', 'extension'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `src/extension/${name.replaceAll('\\', '/')}`)
    .map((path) => readTexts(path, readFileSync(join(root, path), 'utf8')));
  const messages = texts.flatMap((each) => each.messages).sort();
  return {
    bundle: Object.fromEntries(messages.map((message) => [message, message])),
    problems: texts.flatMap((each) => each.problems),
  };
}
