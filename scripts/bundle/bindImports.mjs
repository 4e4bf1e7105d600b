// esbuild's conversion to CommonJS keeps imports live, so each use of a name from another chunk calls two getters. That
// is a large part of the time in loops over small messages. The build therefore reads each import once, which is correct
// only if the export has its final value by then.
import { parse } from 'acorn';
import { analyze } from 'eslint-scope';
import { findReachableOutputs } from './bundleGraph.mjs';

/** The imports of other chunks, which esbuild writes at the start of a chunk. */
const chunkImports = /(\s*)import\s*(?:(\{[^}]*\})\s*from\s*)?("\.\/[^"]+");/gy;

/**
 * Replaces a chunk's imports of other chunks with constants. All other code keeps its line, so the source map stays valid.
 * @param {string} code An ES module.
 */
export function bindImports(code) {
  return code.replace(chunkImports, (_, /** @type {string} */ space, /** @type {string=} */ names, path) =>
    names === undefined
      ? `${space}require(${path});`
      : `${space}const ${names.replaceAll(' as ', ': ')} = require(${path});`,
  );
}

/**
 * Throws if {@link bindImports} would read an export before it has its final value.
 * @param {import('./bundleGraph.mjs').Outputs} outputs
 * @param {Map<string, string>} codeByPath The ES modules of the outputs.
 */
export function assertBindable(outputs, codeByPath) {
  const listImports = (/** @type {string} */ path) =>
    (outputs[path]?.imports ?? []).flatMap((each) => (each.kind === 'import-statement' ? each.path : []));
  const imported = new Set([...codeByPath.keys()].flatMap(listImports));
  for (const [path, code] of codeByPath) {
    if (!imported.has(path)) continue;
    if (findReachableOutputs(outputs, listImports(path), false).has(path))
      throw new Error(`${path} is part of a cycle of chunks, so its exports would be read before they are assigned`);
    const name = findMutableExport(code);
    if (name !== undefined)
      throw new Error(
        `${path} assigns its export ${name} after it has loaded, and other chunks would keep the earlier value. ` +
          'Export a function instead of a variable, and do not load an ES module with require().',
      );
  }
}

/**
 * Returns the name of an exported variable that a function assigns.
 * @param {string} code An ES module.
 */
function findMutableExport(code) {
  const program = /** @type {import('estree').Program} */ (
    parse(code, { ecmaVersion: 'latest', sourceType: 'module', ranges: true })
  );
  const scope = analyze(program, { ecmaVersion: 2022, sourceType: 'module' }).acquire(program, true);
  /** @type {Set<import('estree').BaseNode>} */
  const exported = new Set(
    program.body.flatMap((node) =>
      node.type === 'ExportNamedDeclaration' ? node.specifiers.map(({ local }) => local) : [],
    ),
  );
  return scope?.variables.find(
    ({ references }) =>
      references.some(({ identifier }) => exported.has(identifier)) &&
      references.some((reference) => reference.isWrite() && reference.from.variableScope !== scope),
  )?.name;
}
