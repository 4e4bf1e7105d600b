import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { stepDoneKey, walkthroughSteps } from '../../../src/extension/ids';
import { listAllPages, listPages, readPage, readProse } from '../../support/manual';
import { repositoryRoot } from '../../support/servers/tools';

interface Contributions {
  commands: { command: string }[];
  views: { jetstream: { id: string }[] };
  configuration: { properties: object };
  walkthroughs: { steps: { media: { svg: string }; completionEvents: string[] }[] }[];
}

const findMatches = (path: string, pattern: RegExp) =>
  [...readPage(path).matchAll(pattern)].map(([, first = '']) => first);
const { contributes } = JSON.parse(readPage('package.json')) as { contributes: Contributions };

describe('the walkthrough and welcome views', () => {
  const steps = contributes.walkthroughs.flatMap((each) => each.steps);

  it('complete steps only through context keys that the extension sets', () => {
    assert.deepEqual(
      steps.map(({ completionEvents }) => completionEvents),
      walkthroughSteps.map((step) => [`onContext:${stepDoneKey(step)}`]),
    );
  });

  it('have pictures that take their colors from the theme', () => {
    for (const { media } of steps) {
      const colors = findMatches(media.svg, /(?:fill|stroke)="([^"]+)"/g);
      assert.deepEqual(
        colors.filter((color) => !/^(none$|var\(--vscode-)/.test(color)),
        [],
        media.svg,
      );
    }
  });

  it('link only to commands, views and settings that exist', () => {
    const knownIds = new Set([
      ...contributes.commands.map(({ command }) => command),
      ...contributes.views.jetstream.map(({ id }) => `${id}.focus`),
      ...Object.keys(contributes.configuration.properties),
    ]);
    const linkedIds = findMatches('package.nls.json', /(?:command:|%22)(jetstream\.[\w.]+)/g);
    assert.ok(linkedIds.length > 0);
    assert.deepEqual(
      linkedIds.filter((name) => !knownIds.has(name)),
      [],
    );
  });
});

describe('the documentation', () => {
  const pages = listAllPages();
  const links = pages.flatMap((page) =>
    [...readProse(page).matchAll(/\]\((?!https?:)([^)#]*)#?([^)]*)\)/g)].map(([, path = '', anchor = '']) => ({
      page,
      target: path === '' ? page : posix.join(posix.dirname(page), path),
      anchor,
    })),
  );

  /** Returns the anchors that GitHub gives to the headings of a page. */
  const listAnchors = (page: string) =>
    [...readProse(page).matchAll(/^#+ (.*)/gm)].map(([, heading = '']) =>
      heading
        .toLowerCase()
        .replaceAll(/[^\w -]/g, '')
        .replaceAll(' ', '-'),
    );

  it('links only to files, pictures and headings that exist', () => {
    assert.ok(links.some(({ anchor }) => anchor !== ''));
    const brokenLinks = links.filter(
      ({ target, anchor }) =>
        !existsSync(join(repositoryRoot, target)) || (anchor !== '' && !listAnchors(target).includes(anchor)),
    );
    assert.deepEqual(brokenLinks, []);
  });

  it("links from no user's page to a developer's page", () => {
    const isForDevelopers = (page: string) => /^(CONTRIBUTING|ARCHITECTURE|docs\/development\/)/.test(page);
    const userPages = pages.filter((page) => page.startsWith('docs/') && !isForDevelopers(page));
    assert.deepEqual(
      links.filter(({ page, target }) => userPages.includes(page) && isForDevelopers(target)),
      [],
    );
  });

  it('lists every reference page in its index', () => {
    const listedPages = links.filter(({ page }) => page === 'docs/README.md').map(({ target }) => target);
    assert.deepEqual(
      listPages('docs/reference').filter((page) => !listedPages.includes(page)),
      [],
    );
  });
});
