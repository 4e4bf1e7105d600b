import { messageOf, type JsonObject, type RestoreOverrides } from '../engine';
import { parseJsonc, readJsonObject } from '../engine/helpers';
import { readInteger, resolveLocalPath, usageError, type Invocation } from './readArguments';

const maxConfigBytes = 1024 * 1024;

/**
 * Reads the flags that change a stream's configuration.
 *
 * @throws BackupError `invalidOption`
 */
export async function readOverrides({
  flags: { replicas, cluster, tag, config },
}: Invocation): Promise<RestoreOverrides> {
  return {
    ...(replicas !== undefined && { replicas: readInteger('replicas', replicas, 1, 5) }),
    ...(cluster !== undefined && { cluster }),
    ...(tag !== undefined && { tags: tag }),
    ...(config !== undefined && { config: await readConfig(config) }),
  };
}

/** @param value A JSON object, or the path of a file with one. */
async function readConfig(value: string): Promise<JsonObject> {
  const path = /^\{.*:/s.test(value) ? undefined : resolveLocalPath(value, '--config');
  const read = async () =>
    path === undefined ? (parseJsonc(value) as JsonObject) : await readJsonObject(path, maxConfigBytes);
  const fields = await read().catch((error: unknown) => {
    throw usageError(`--config must be ${path === undefined ? '' : 'a file with '}a JSON object. ${messageOf(error)}`);
  });
  if ('name' in fields) throw usageError('The file of --config must not have the field "name". Use --rename-to.');
  return fields;
}
