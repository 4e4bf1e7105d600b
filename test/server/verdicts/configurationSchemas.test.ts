import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import {
  isSupportedByMinorVersion,
  listSchemaFields,
  findSchemaProblems,
  type ConfigurationKind,
} from '../../support/verdicts/configurationSchemas';
import { eachServer } from '../../support/servers/eachServer';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { sendRawApiRequest, createRichStreams } from '../../support/streams/richStreams';
import { createSampleStreams, withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';

/** Error codes that the server returns if it can parse a request but the body does not match the request's subject. */
const subjectMismatchCodes = [10056, 10060, 10094, 10131];
const invalidJsonCode = 10025;

eachServer('configuration schemas', (server, version) => {
  const minor = Number(version.split('.')[1]);
  const temp = useTempDir();

  it('accept every exported file', async () => {
    await createSampleStreams(server().url);
    await withClient(server().url, (nc) => createRichStreams(nc, minor));
    const directory = join(temp(), 'config');
    const run = (ctx: OperationContext) =>
      backupConfiguration({ settings: plainSettings(server().url), directory }, ctx);
    const { result } = await finishRun(run);
    assert.deepEqual(result.failed, []);
    const exportedFields = { stream: new Set<string>(), consumer: new Set<string>() };
    for (const file of readdirSync(directory)) {
      const config = JSON.parse(readFileSync(join(directory, file), 'utf8')) as object;
      const kind = file.includes('_consumer_') ? 'consumer' : 'stream';
      assert.deepEqual(findSchemaProblems(kind, config), [], file);
      for (const path of collectFieldPaths(config)) exportedFields[kind].add(path);
    }
    for (const kind of ['stream', 'consumer'] as const) {
      const listed = listSchemaFields(kind);
      const unlisted = [...exportedFields[kind]].filter((path) => !path.startsWith('metadata.') && !listed.has(path));
      assert.deepEqual(unlisted, [], `fields of a ${kind} that the schema does not list`);
      const tooNewFields = [...exportedFields[kind]].filter(
        (path) => listed.has(path) && !isSupportedByMinorVersion(minor, String(listed.get(path)?.markdownDescription)),
      );
      assert.deepEqual(tooNewFields, [], `fields that the schema marks as unsupported by server ${version}`);
    }
  });

  for (const kind of ['stream', 'consumer'] as const) {
    it(`list exactly the enum values that the server can parse in a ${kind}`, async () => {
      await withClient(server().url, async (nc) => {
        for (const [field, { enum: values, markdownDescription, ...schema }] of listSchemaFields(kind)) {
          if (values === undefined || !isSupportedByMinorVersion(minor, String(markdownDescription))) continue;
          const descriptions = schema['markdownEnumDescriptions'] as string[];
          for (const [index, value] of (values as string[]).entries()) {
            const expected = isSupportedByMinorVersion(minor, descriptions[index] ?? '') ? 'read' : 'not read';
            assert.equal(await probeValue(nc, kind, field, value), expected, `${field} ${value}`);
          }
          assert.equal(await probeValue(nc, kind, field, 'no such value'), 'not read', field);
        }
      });
    });

    it(`specify the field types that the server can parse in a ${kind}`, async () => {
      await withClient(server().url, async (nc) => {
        for (const [field, { type, markdownDescription }] of listSchemaFields(kind)) {
          if (
            type === undefined ||
            field.includes('.') ||
            !isSupportedByMinorVersion(minor, String(markdownDescription))
          )
            continue;
          const wrongTypeValue = type === 'string' ? 7 : 'text';
          assert.equal(await probeValue(nc, kind, field, wrongTypeValue), 'not read', `${field} ${wrongTypeValue}`);
        }
      });
    });
  }
});

/**
 * Returns "read" if the server can parse the value of a field, otherwise "not read". Creates nothing, because the
 * request body contradicts its subject.
 */
async function probeValue(nc: NatsConnection, kind: ConfigurationKind, field: string, value: unknown): Promise<string> {
  const [subject, request] =
    kind === 'stream'
      ? ['STREAM.CREATE.ONE', { name: 'TWO', [field]: value }]
      : ['CONSUMER.DURABLE.CREATE.ORDERS.C', { stream_name: 'OTHER', config: { durable_name: 'C', [field]: value } }];
  const { error } = await sendRawApiRequest(nc, subject, request);
  if (error?.err_code === invalidJsonCode) return 'not read';
  assert.ok(
    error !== undefined && subjectMismatchCodes.includes(error.err_code),
    `${field} ${String(value)}: ${JSON.stringify(error)}`,
  );
  return 'read';
}

function collectFieldPaths(value: unknown, prefix = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((element) => collectFieldPaths(element, prefix));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, inner]) => [
    `${prefix}${name}`,
    ...collectFieldPaths(inner, `${prefix}${name}.`),
  ]);
}
