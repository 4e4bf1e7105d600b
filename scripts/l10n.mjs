// npm run l10n: generates l10n/bundle.l10n.json from the strings in src/extension, and reports untranslatable strings.
import { writeFileSync } from 'node:fs';
import { bundleOfSource, bundlePath } from './l10n/bundle.mjs';

const { bundle, problems } = bundleOfSource();
writeFileSync(bundlePath, `${JSON.stringify(bundle, undefined, 2)}\n`);
for (const problem of problems) console.error(problem);
console.log(`${bundlePath}: ${Object.keys(bundle).length} strings`);
process.exitCode = problems.length === 0 ? 0 : 1;
