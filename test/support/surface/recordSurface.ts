// npm run surface -- <release>: records the public surface of this checkout. An existing record is never overwritten.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../servers/tools';
import { readSurface } from './readSurface';
import { surfaceFolder } from './surface';

const [release] = process.argv.slice(2);
if (release === undefined) throw new Error('Name the release: npm run surface -- <commit>');
const file = join(surfaceFolder, `${release}.json`);
const sections = Object.entries(readSurface(repositoryRoot)).map(
  ([name, section]: [string, object]) => `"${name}": ${formatOneEntryPerLine(section)}`,
);
writeFileSync(file, `{\n${sections.join(',\n')}\n}\n`, { flag: 'wx' });
console.log(`Recorded ${file}`);

function formatOneEntryPerLine(section: object): string {
  if (Array.isArray(section)) return JSON.stringify(section, null, 2);
  const lines = Object.entries(section).map(([key, value]) => `  ${JSON.stringify(key)}: ${JSON.stringify(value)}`);
  return `{\n${lines.join(',\n')}\n}`;
}
