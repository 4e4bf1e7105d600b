// Checks imports against the dependency diagram in scripts/arrows.txt. Fails on an import that the arrows do not allow, a
// module that is missing from the diagram, or a circular import. Type-only imports count too.
import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { cruise } from 'dependency-cruiser';

const root = join(import.meta.dirname, '..');
const files = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts'))
  .map((name) => `src/${name.split(sep).join('/')}`);

/**
 * Parses the diagram into a map from each module to the modules that it points to. The comment at the top of
 * scripts/arrows.txt describes the syntax.
 * @returns {Map<string, Set<string>>}
 */
function readDiagram() {
  const text = readFileSync(join(root, 'scripts', 'arrows.txt'), 'utf8');
  /** @type {Map<string, Set<string>>} */
  const arrows = new Map();
  let layer = '';
  for (const line of text.split('\n').filter((each) => each.trim() !== '' && !each.startsWith('#'))) {
    if (!line.startsWith(' ')) {
      layer = line.trim();
      continue;
    }
    const chainSteps = line
      .split('->')
      .map((chainStep) => chainStep.split(',').map((name) => resolveModulePath(name.trim(), layer)));
    for (const [index, chainStep] of chainSteps.entries()) {
      for (const moduleName of chainStep)
        arrows.set(moduleName, new Set([...(arrows.get(moduleName) ?? []), ...(chainSteps[index + 1] ?? [])]));
    }
  }
  return arrows;
}

/** @param {string} name @param {string} layer */
function resolveModulePath(name, layer) {
  const modulePath = name.startsWith('src/') ? name : `${layer}/${name}`;
  if (!files.some((file) => file === `${modulePath}.ts` || dirname(file) === modulePath)) {
    throw new Error(`scripts/arrows.txt lists ${modulePath}, which is neither a file nor a folder with files`);
  }
  return modulePath;
}

/**
 * Returns a module and all modules that are reachable from it along the arrows.
 * @param {string} moduleName
 * @returns {Set<string>}
 */
function findReachableModules(moduleName) {
  const reached = new Set([moduleName]);
  for (const each of reached) for (const next of arrows.get(each) ?? []) reached.add(next);
  return reached;
}

const arrows = readDiagram();
/**
 * Returns the module of a file: the file itself if the diagram names it, otherwise its directory.
 * @param {string} file
 */
const moduleOf = (file) => (arrows.has(file.slice(0, -3)) ? file.slice(0, -3) : dirname(file));
/** @param {Set<string>} moduleNames */
const buildFilePatterns = (moduleNames) =>
  files.filter((file) => moduleNames.has(moduleOf(file))).map((file) => `^${file.replace('.', '\\.')}$`);

const missingFromDiagram = new Set(files.map(moduleOf).filter((moduleName) => !arrows.has(moduleName)));
const { output, exitCode } = await cruise(['src'], {
  baseDir: root,
  validate: true,
  ruleSet: {
    forbidden: [
      { name: 'circular import', severity: 'error', from: {}, to: { circular: true } },
      ...[...arrows.keys()].map((moduleName) => ({
        name: 'import not allowed by the diagram',
        severity: /** @type {const} */ ('error'),
        from: { path: buildFilePatterns(new Set([moduleName])) },
        to: { path: '^src/', pathNot: buildFilePatterns(findReachableModules(moduleName)) },
      })),
    ],
  },
  tsPreCompilationDeps: true,
  doNotFollow: { path: 'node_modules' },
  outputType: 'err',
});
for (const moduleName of missingFromDiagram) console.log(`  error ${moduleName} is missing from scripts/arrows.txt`);
console.log(String(output).trim());
process.exitCode = exitCode > 0 || missingFromDiagram.size > 0 ? 1 : 0;
