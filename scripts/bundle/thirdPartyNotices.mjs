import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Returns the license and notice files of the packages in a bundle as one text. The bundle itself has no comments, and
 * the licenses require that their text accompanies the code. Throws if a package has no license file.
 * @param {string[]} inputs Paths of the bundled files, as in esbuild's metafile.
 */
export function formatThirdPartyNotices(inputs) {
  const matches = inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  const folders = [...new Set(matches)].sort();
  /** @type {Map<string, string[]>} */
  const namesByText = new Map();
  for (const folder of folders) {
    const text =
      readLicense(folder) ||
      folders
        .filter((each) => sharesLicense(folder, each))
        .map(readLicense)
        .find(Boolean);
    if (!text) throw new Error(`${folder} is bundled, but has no license file`);
    namesByText.set(text, [...(namesByText.get(text) ?? []), folder.replace(/^.*node_modules\//, '')]);
  }
  const sections = [...namesByText].map(([text, names]) => `${names.join('\n')}\n\n${text}`);
  return `${['JetStream Backup contains the following packages.', ...sections].join(`\n\n${'='.repeat(80)}\n`)}\n`;
}

/** @param {string} folder */
function readLicense(folder) {
  const files = readdirSync(folder).filter((name) => /^(?:licen[cs]e|notice)/i.test(name));
  return files.map((name) => readFileSync(join(folder, name), 'utf8').trim()).join('\n\n');
}

/**
 * Returns whether two packages have the same scope or author, and declare the same license. A few packages of the AWS
 * SDK, and Microsoft's `@vscode/l10n`, omit the license file that their publisher's other packages have.
 * @param {string} one
 * @param {string} other
 */
function sharesLicense(one, other) {
  const [first, second] = [one, other].map((folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')));
  const hasSameScope = /\/@[^/]+$/.test(dirname(one)) && dirname(one) === dirname(other);
  const hasSameAuthor = typeof first.author === 'string' && first.author === second.author;
  return (hasSameScope || hasSameAuthor) && first.license === second.license;
}
