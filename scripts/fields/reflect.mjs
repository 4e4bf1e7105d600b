import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { alone } from '../tools/alone.mjs';
import { runProgramOrThrow } from '../tools/runProgram.mjs';
import { runTimed } from '../tools/say.mjs';

/**
 * A configuration field, as main.go prints it.
 * @typedef {object} ReflectedField
 * @property {string} name
 * @property {string | { words: string[], alias?: string }} type
 * @property {string} [members] Name of the struct that declares the nested fields.
 * @property {object} [default]
 * @typedef {{ name: string, fields: ReflectedField[] }} ReflectedStruct
 */

/**
 * Reads the configuration structs from the Go source of each nats-server version, in the given order. Requires Go.
 * Leaves no files behind except in Go's caches.
 * @param {string[]} versions
 * @returns {Promise<Map<string, ReflectedStruct[]>>}
 */
export async function reflectServers(versions) {
  const folder = mkdtempSync(join(tmpdir(), 'fields-'));
  const runGo = (/** @type {string[]} */ ...args) =>
    runProgramOrThrow('go', args, { cwd: folder, env: { GOFLAGS: '', GOTOOLCHAIN: 'auto' } });
  /** @type {Map<string, ReflectedStruct[]>} */
  const structsByVersion = new Map();
  try {
    copyFileSync(new URL('main.go', import.meta.url), join(folder, 'main.go'));
    for (const version of versions) {
      await runTimed(`nats-server ${version}`, 'reading its fields', () =>
        alone('go-install', async () => {
          // Start with a new module, so that each version builds with its own dependency versions.
          for (const name of ['go.mod', 'go.sum']) rmSync(join(folder, name), { force: true });
          await runGo('mod', 'init', 'fields');
          await runGo('get', `github.com/nats-io/nats-server/v2@v${version}`);
          await runGo('build', '-o', 'fields.exe');
          structsByVersion.set(version, JSON.parse(await runProgramOrThrow(join(folder, 'fields.exe'), [])));
        }),
      );
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return structsByVersion;
}
