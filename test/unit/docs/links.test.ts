import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stepDoneKey, walkthroughSteps } from '../../../src/extension/ids';
import { repositoryRoot } from '../../support/servers/tools';

interface Contributions {
  commands: { command: string }[];
  views: { jetstream: { id: string }[] };
  configuration: { properties: object };
  walkthroughs: { steps: { media: { svg: string }; completionEvents: string[] }[] }[];
}

const read = (path: string) => readFileSync(join(repositoryRoot, path), 'utf8');
const findMatches = (path: string, pattern: RegExp) => [...read(path).matchAll(pattern)].map(([, first = '']) => first);
const { contributes } = JSON.parse(read('package.json')) as { contributes: Contributions };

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
  it('references only images that exist', () => {
    const pages = readdirSync(join(repositoryRoot, 'docs')).filter((name) => name.endsWith('.md'));
    const images = ['README.md', ...pages.map((name) => join('docs', name))].flatMap((page) =>
      findMatches(page, /!\[[^\]]*\]\(([^):]+)\)/g).map((path) => join(repositoryRoot, dirname(page), path)),
    );
    assert.ok(images.length > 0);
    assert.deepEqual(
      images.filter((path) => !existsSync(path)),
      [],
    );
  });
});
