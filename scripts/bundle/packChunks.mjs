const packName = 'shared.js';
/** Size of the largest chunk that is packed. Every thread scans the whole pack, so it must stay small. */
const maxPackedLength = 40_000;

/**
 * Moves small shared chunks into one file, in which each is still evaluated only on first use. Opening a file costs more
 * than parsing such a chunk.
 * @param {Map<string, string>} files CommonJS code by file name.
 * @param {Set<string>} candidates Names of the files that may be packed.
 * @returns {Map<string, string>}
 */
export function packChunks(files, candidates) {
  const isPacked = (/** @type {string} */ name) =>
    candidates.has(name) && name.startsWith('chunk-') && (files.get(name)?.length ?? 0) <= maxPackedLength;
  const redirect = (/** @type {string} */ code) =>
    code.replace(/require\("\.\/([\w-]+\.js)"\)/g, (call, name) =>
      isPacked(name) ? `require("./${packName}")("${name}")` : call,
    );
  const redirected = [...files].map(([name, code]) => /** @type {const} */ ([name, redirect(code)]));
  // The parentheses make V8 compile a function immediately, instead of parsing it twice.
  const definitions = redirected.flatMap(([name, code]) =>
    isPacked(name) ? [`"${name}":(function(module){${code}})`] : [],
  );
  const pack = `"use strict";const definitions={${definitions.join(',')}},modules={};
module.exports=(name)=>{
  if(!modules[name]){const loaded={exports:{}};definitions[name](loaded);modules[name]=loaded}
  return modules[name].exports
};
`;
  return new Map([...redirected.filter(([name]) => !isPacked(name)), [packName, pack]]);
}
