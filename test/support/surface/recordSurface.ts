// npm run surface: replaces the recorded public surface with that of this checkout.
import { writeFileSync } from 'node:fs';
import { readSurface } from './readSurface';
import { surfaceFile } from './surface';

const sections = Object.entries(readSurface()).map(
  ([name, section]: [string, object]) => `"${name}": ${formatOneEntryPerLine(section)}`,
);
writeFileSync(surfaceFile, `{\n${sections.join(',\n')}\n}\n`);
console.log(`Recorded ${surfaceFile}`);

function formatOneEntryPerLine(section: object): string {
  if (Array.isArray(section)) return JSON.stringify(section, null, 2);
  const lines = Object.entries(section).map(([key, value]) => `  ${JSON.stringify(key)}: ${JSON.stringify(value)}`);
  return `{\n${lines.join(',\n')}\n}`;
}
