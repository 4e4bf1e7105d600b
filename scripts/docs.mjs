// npm run docs: writes the tables of commands, flags and settings into docs/reference.
import { writeFileSync } from 'node:fs';
import { renderGeneratedPages } from './docs/generatedPages.mjs';
import { logStatus } from './tools/say.mjs';

for (const { path, text } of await renderGeneratedPages()) {
  writeFileSync(path, text);
  logStatus(path, 'written');
}
