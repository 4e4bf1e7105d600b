import { createHash } from 'node:crypto';
import type { JsonObject } from '../../model';
import { ConfigurationError } from './configurationError';
import { parseJsonText, type ParsedJsonText } from './jsonText';
import { isObject } from '../../util/isObject';

/**
 * The decoded contents of an envelope, the JSON wrapper that `nats backup` wrote around each configuration until 2022.
 * A consumer envelope also names its stream.
 */
type EnvelopeContents =
  | { kind: 'stream'; config: JsonObject }
  | { kind: 'consumer'; stream: string; config: JsonObject };

/** Returns whether a JSON object is the envelope that `nats backup` wrote around each configuration until 2022. */
export function isEnvelope({ type, configuration }: JsonObject): boolean {
  return typeof type === 'string' && typeof configuration === 'string';
}

/**
 * Verifies an envelope's checksum and decodes its base64-encoded JSON.
 *
 * @throws ConfigurationError `archiveDamaged`, `notSupported` for a template, `notABackup`
 */
export function openEnvelope({ value, lineOf }: ParsedJsonText, file: string): EnvelopeContents {
  const { type, checksum } = value;
  const bytes = Buffer.from(value['configuration'] as string, 'base64');
  const actualChecksum = createHash('sha256').update(bytes).digest('hex');
  if (typeof checksum !== 'string' || checksum.toLowerCase() !== actualChecksum) {
    const problem = 'does not match its checksum, so it was modified or is damaged. Use another backup.';
    throw new ConfigurationError('archiveDamaged', file, problem, lineOf(['checksum']) ?? lineOf(['configuration']));
  }
  const payload = parseJsonText(bytes.toString(), `${file} (inside its envelope)`).value;
  if (type === 'stream') return { kind: 'stream', config: rejectTemplateOwned(payload, file) };
  if (type === 'consumer') return extractConsumer(payload, file);
  if (type === 'stream_template') {
    const { name } = payload;
    const problem =
      `defines the stream template ${JSON.stringify(name ?? '')}, but current servers do not support templates. ` +
      `Create its streams individually.`;
    throw new ConfigurationError('notSupported', file, problem, lineOf(['type']));
  }
  const problem = `has the type ${JSON.stringify(type)}, which is neither a stream nor a consumer.`;
  throw new ConfigurationError('notABackup', file, problem, lineOf(['type']));
}

/**
 * Rejects a stream that belongs to a template. The NATS CLI that wrote these files did not restore such streams either.
 */
function rejectTemplateOwned(config: JsonObject, file: string): JsonObject {
  const { name, template_owner: template } = config;
  if (typeof template !== 'string' || template === '') return config;
  const problem =
    `defines stream ${JSON.stringify(name ?? '')}, which belongs to the template ${JSON.stringify(template)}. ` +
    `Current servers do not support templates. Create the stream without the template.`;
  throw new ConfigurationError('notSupported', file, problem);
}

function extractConsumer(payload: JsonObject, file: string): EnvelopeContents {
  const { stream, config, name } = payload;
  if (typeof stream !== 'string' || !isObject(config)) {
    throw new ConfigurationError(
      'notABackup',
      file,
      'contains a consumer whose stream name or configuration is missing.',
    );
  }
  const consumerName = config['durable_name'] ?? config['name'] ?? name;
  return { kind: 'consumer', stream, config: { ...config, durable_name: consumerName } };
}
