import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'oxfmt';
import { root } from '../launch.mjs';

/**
 * Formats generated text as `npm run format` would.
 * @param {string} file The file that receives the text. Its extension selects the language.
 * @param {string} text
 */
export async function formatText(file, text) {
  const { code, errors } = await format(file, text, JSON.parse(readFileSync(join(root, '.oxfmtrc.json'), 'utf8')));
  if (errors[0] !== undefined) throw new Error(`Could not format ${file}: ${errors[0].message}`);
  return code;
}
