import { readFileSync } from 'node:fs';
import type { ConfigurationKind } from '../../../src/engine/results/configurationResults';
import { isBackupError } from '../../../src/engine/errors';
import { apiRequest } from '../../../src/engine/nats/api/apiRequest';
import type { ServerConnection } from '../../../src/engine/nats/connection/serverConnection';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { natsServerPath } from '../servers/tools';

/** Request fields that appear alongside the stream configuration fields but are not part of the configuration. */
const requestFields = new Set(['pedantic']);

/** A value whose type no configuration field accepts. */
const invalidValue = [[[]]];

/**
 * Discovers the configuration fields that a running server supports, independently of the project's table. It sends
 * every JSON field name in the server binary with an invalid value. A type error means that the server knows the field.
 */
export async function discoverServerFields(
  connection: ServerConnection,
  version: string,
  kind: ConfigurationKind,
): Promise<string[]> {
  const names = readJsonNamesFromBinary(version).filter((name) => !requestFields.has(name));
  const known = await inParallel(names, 32, async (name) =>
    (await isFieldKnownToServer(connection, kind, name)) ? [name] : [],
  );
  return known.flat().sort();
}

/** Returns the names in all `json:"…"` tags of the server binary. */
function readJsonNamesFromBinary(version: string): string[] {
  const program = readFileSync(natsServerPath(version), 'latin1');
  return [...new Set([...program.matchAll(/json:"([a-z][a-z0-9_]*)/g)].map(([, name]) => name ?? ''))];
}

/**
 * Returns whether the server recognizes a configuration field, by sending an invalid value for it. The stream name in
 * the request differs from the one in the subject, so nothing is created if the field is ignored.
 */
async function isFieldKnownToServer(
  connection: ServerConnection,
  kind: ConfigurationKind,
  field: string,
): Promise<boolean> {
  const probe =
    kind === 'stream'
      ? apiRequest(connection, ['STREAM', 'CREATE', 'PROBE'], 'Probing', { name: 'OTHER', [field]: invalidValue })
      : apiRequest(connection, ['CONSUMER', 'CREATE', 'PROBE'], 'Probing', {
          stream_name: 'OTHER',
          config: { [field]: invalidValue },
        });
  const text = await probe.then(
    () => 'taken',
    (error: unknown) => (isBackupError(error) && error.serverCode === 10025 ? error.message : 'other'),
  );
  // A server in strict mode also rejects unknown fields, but with a distinct message.
  return text !== 'taken' && text !== 'other' && !text.includes('unknown field');
}
