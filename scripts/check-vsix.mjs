// node scripts/check-vsix.mjs FILE: checks that the VSIX is within the size limit and contains exactly the expected
// files.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { unzipSync } from 'fflate';
import { messageOf } from './tools/say.mjs';

const maxVsixBytes = 2_000_000;

/** Expected files, as vsce names them. All files in dist/ and media/ are also expected. */
const expectedFiles = [
  '[Content_Types].xml',
  'extension.vsixmanifest',
  'extension/package.json',
  'extension/package.nls.json',
  'extension/l10n/bundle.l10n.json',
  'extension/readme.md',
  'extension/changelog.md',
  'extension/LICENSE.txt',
  'extension/dist/ThirdPartyNotices.txt',
];

/**
 * @param {string} name
 * @returns {string[]}
 */
function listPackagedFiles(name) {
  const folder = fileURLToPath(new URL(`../${name}`, import.meta.url));
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const relativePaths = entries.map((entry) => join(entry.parentPath, entry.name).slice(folder.length + 1));
  return relativePaths.map((path) => `extension/${name}/${path.replaceAll('\\', '/')}`);
}

/**
 * @param {Buffer} vsix
 * @param {Set<string>} actualFiles
 * @returns {string[]} A description of each problem.
 */
function findVsixProblems(vsix, actualFiles) {
  const expected = new Set([...expectedFiles, ...listPackagedFiles('dist'), ...listPackagedFiles('media')]);
  const problems = [];
  if (vsix.length >= maxVsixBytes)
    problems.push(`the size is ${vsix.length} bytes, but must be less than ${maxVsixBytes}`);
  for (const name of actualFiles) if (!expected.has(name)) problems.push(`unexpected file ${name}`);
  for (const name of expected) if (!actualFiles.has(name)) problems.push(`${name} is missing`);
  return problems;
}

const path = process.argv[2];
try {
  if (path === undefined) throw new Error('usage: node scripts/check-vsix.mjs FILE');
  const vsix = readFileSync(path);
  const files = new Set(Object.keys(unzipSync(vsix)).filter((name) => !name.endsWith('/')));
  const problems = findVsixProblems(vsix, files);
  for (const problem of problems) console.error(`${path}: ${problem}`);
  console.log(`${path}: ${(vsix.length / 1000).toFixed(1)} kB, ${files.size} files`);
  process.exitCode = problems.length === 0 ? 0 : 1;
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}
