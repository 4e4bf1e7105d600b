// Checks imports against the dependency diagram in scripts/arrows.txt. Fails on an import that the arrows do not allow, a
// module that is missing from the diagram, or a cycle between files or sibling folders. Type-only imports count too. The
// optional argument is the root of another project to check.
import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join, posix, sep } from 'node:path';
import ts from 'typescript';

const root = process.argv[2] ?? join(import.meta.dirname, '..');
const files = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts'))
  .map((name) => `src/${name.split(sep).join('/')}`);
const fileSet = new Set(files);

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

/**
 * Returns the source files that a file imports, statically or dynamically.
 * @param {string} file
 */
function readImports(file) {
  const { importedFiles } = ts.preProcessFile(readFileSync(join(root, file), 'utf8'), true, true);
  return importedFiles
    .filter(({ fileName }) => fileName.startsWith('.'))
    .map(({ fileName }) => posix.join(dirname(file), fileName).replace(/\.js$/, ''))
    .flatMap((path) => [`${path}.ts`, posix.join(path, 'index.ts')].find((each) => fileSet.has(each)) ?? []);
}

/**
 * Returns at least one cycle from each group of files or folders that import each other.
 * @param {Map<string, string[]>} imports
 */
function findCycles(imports) {
  /** @type {string[][]} */
  const cycles = [];
  const visited = new Set();
  /** @param {string} file @param {string[]} importers */
  function visit(file, importers) {
    if (importers.includes(file)) cycles.push([...importers.slice(importers.indexOf(file)), file]);
    if (visited.has(file)) return;
    visited.add(file);
    for (const imported of imports.get(file) ?? []) visit(imported, [...importers, file]);
  }
  for (const file of imports.keys()) visit(file, []);
  return cycles;
}

/**
 * Returns the sibling folders that each folder imports from. A folder includes its subfolders here.
 * @param {Map<string, string[]>} imports
 */
function findSiblingImports(imports) {
  /** @type {Map<string, string[]>} */
  const siblings = new Map();
  for (const [file, importedFiles] of imports) {
    const from = dirname(file).split('/');
    for (const to of importedFiles.map((imported) => dirname(imported).split('/'))) {
      const depth = from.findIndex((name, index) => name !== to[index]) + 1;
      if (depth === 0 || depth > to.length) continue;
      const folder = from.slice(0, depth).join('/');
      siblings.set(folder, [...new Set(siblings.get(folder)).add(to.slice(0, depth).join('/'))]);
    }
  }
  return siblings;
}

const arrows = readDiagram();
/**
 * Returns the module of a file: the file itself if the diagram names it, otherwise its directory.
 * @param {string} file
 */
const moduleOf = (file) => (arrows.has(file.slice(0, -3)) ? file.slice(0, -3) : dirname(file));
const imports = new Map(files.map((file) => [file, readImports(file)]));

const cycles = [...findCycles(imports), ...findCycles(findSiblingImports(imports))];
const problems = new Set(cycles.map((cycle) => `Circular import: ${cycle.join(' -> ')}`));
for (const [file, importedFiles] of imports) {
  if (!arrows.has(moduleOf(file))) {
    problems.add(`${moduleOf(file)} is missing from scripts/arrows.txt`);
    continue;
  }
  const allowed = findReachableModules(moduleOf(file));
  for (const imported of importedFiles.filter((each) => !allowed.has(moduleOf(each))))
    problems.add(`scripts/arrows.txt does not allow ${file} to import ${imported}`);
}
for (const problem of problems) console.error(problem);
console.log(`arrows: ${problems.size} problems in the imports of ${files.length} files`);
process.exitCode = problems.size > 0 ? 1 : 0;
