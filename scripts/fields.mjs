// npm run fields: generates the table of configuration fields from the nats-server Go source, and the JSON schemas from
// that table. After changing a schema description, use --schemas to generate only the schemas, which does not require
// Go.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { formatText } from './tools/formatText.mjs';
import { mergeVersions } from './fields/merge.mjs';
import { reflectServers } from './fields/reflect.mjs';
import { messageOf, logStatus } from './tools/say.mjs';
import versions from './versions.json' with { type: 'json' };

const root = join(import.meta.dirname, '..');
const fieldsFolder = join(root, 'src', 'engine', 'config', 'fields');

async function writeFieldTable() {
  // The versions that the tests use, plus the last release of each minor version between them.
  const serverVersions = [...versions.natsServer, ...versions.natsServerBetween].sort((a, b) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
  const structs = mergeVersions(await reflectServers(serverVersions));
  const lines = Object.entries(structs).map(([struct, fields]) => {
    const members = Object.entries(fields).map(([name, field]) => `${name}: ${JSON.stringify(field)},\n`);
    return `${struct}: {\n${members.join('')}},\n`;
  });
  await writeFormattedFile(
    join(fieldsFolder, 'declaredFields.ts'),
    `// Written by \`npm run fields\` from the Go source of nats-server. Do not edit.
    import type { DeclaredField } from './fieldTypes';

    /** The servers whose source was read, oldest first. */
    export const serversRead = ${JSON.stringify(serverVersions)} as const;

    /** The JSON members of each Go struct that a configuration consists of, in the order of their declaration. */
    export const declaredFields = {\n${lines.join('')}} as const satisfies Record<string, Record<string, DeclaredField>>;`,
  );
}

async function writeSchemas() {
  const { outputFiles } = await build({
    entryPoints: [join(root, 'scripts', 'schema', 'schemaText.ts')],
    bundle: true,
    format: 'esm',
    platform: 'node',
    write: false,
  });
  const bundle = Buffer.from(outputFiles[0]?.contents ?? []).toString('base64');
  /** @type {typeof import('./schema/schemaText.js')} */
  const { draftSchemaText, schemaText } = await import(`data:text/javascript;base64,${bundle}`);
  for (const kind of /** @type {const} */ (['stream', 'consumer'])) {
    await writeFormattedFile(join(root, 'media', 'schemas', `${kind}.schema.json`), schemaText(kind));
  }
  await writeFormattedFile(join(root, 'media', 'schemas', 'draft.schema.json'), draftSchemaText());
}

/**
 * @param {string} file
 * @param {string} text
 */
async function writeFormattedFile(file, text) {
  writeFileSync(file, await formatText(file, text));
  logStatus(file, 'written');
}

try {
  if (!process.argv.includes('--schemas')) await writeFieldTable();
  await writeSchemas();
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}
