import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from './servers/tools';

/** Returns the text of a file, by its path relative to the repository. */
export function readPage(page: string): string {
  return readFileSync(join(repositoryRoot, page), 'utf8');
}

/** Returns the Markdown files in a folder, as paths relative to the repository. */
export function listPages(folder: string): string[] {
  return readdirSync(join(repositoryRoot, folder))
    .filter((name) => name.endsWith('.md'))
    .map((name) => (folder === '.' ? name : `${folder}/${name}`));
}

/** Returns the Markdown files of the repository's root and of the manual. */
export function listAllPages(): string[] {
  return ['.', 'docs', 'docs/reference', 'docs/development'].flatMap(listPages);
}

/** Returns the pages that the index of the manual lists as tasks, including the page of symptoms. */
export function listTaskPages(): string[] {
  const [tasks = ''] = readPage('docs/README.md').split('## Reference');
  return [...tasks.matchAll(/\]\(([\w-]+\.md)\)/g)].map(([, name = '']) => `docs/${name}`);
}

/** Returns the text of a page without its code blocks. */
export function readProse(page: string): string {
  return readPage(page).replaceAll(/^ *```[^]*?^ *```$/gm, '');
}
