import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../support/servers/tools';

const namedExport = /^export (?:type )?\{([^}]*)\} from '[^']+';$/gm;
const wildcardExport = /^export \* from '([^']+)';$/gm;
const declaration = /^export (?:async )?(?:const|function|class|interface|type) (\w+)/gm;
const engineImport = /\{([^{}]*)\} from '[./]+\/engine(?:\/helpers)?'/g;

function readSources(paths: readonly string[]): string {
  return paths.map((path) => readFileSync(join(repositoryRoot, 'src', path), 'utf8')).join('\n');
}

function listNames(source: string, statement: RegExp): string[] {
  return [...source.matchAll(statement)]
    .flatMap(([, list = '']) => list.split(','))
    .flatMap((entry) => /(?:type )?(\w+)/.exec(entry)?.[1] ?? []);
}

describe("the engine's exports", () => {
  const entryPoints = readSources(['engine/index.ts', 'engine/helpers.ts']);
  const wholeModules = readSources([...entryPoints.matchAll(wildcardExport)].map(([, path]) => `engine/${path}.ts`));
  const sources = entryPoints.replace(wildcardExport, '') + wholeModules;
  const exported = [...listNames(sources, namedExport), ...listNames(sources, declaration)];

  it('all have a form that can be listed', () => {
    assert.equal(
      sources
        .replace(namedExport, '')
        .replace(declaration, '')
        .match(/^export .*/gm),
      null,
    );
  });

  it('are all imported by a front end', () => {
    const files = readdirSync(join(repositoryRoot, 'src'), { recursive: true, encoding: 'utf8' });
    const frontEnds = readSources(files.filter((path) => /^(cli|extension)\b.*\.ts$/.test(path)));
    const imported = new Set(listNames(frontEnds, engineImport));
    assert.deepEqual(
      exported.filter((name) => !imported.has(name)),
      [],
    );
  });
});
