import { messageOf, type JsonObject, type RestoreOverrides } from '../engine';
import { readJsonObject } from '../engine/helpers';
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
    ...(config !== undefined && { config: await readConfigFile(resolveLocalPath(config, 'read', '--config')) }),
  };
}

async function readConfigFile(path: string): Promise<JsonObject> {
  const fields = await readJsonObject(path, maxConfigBytes).catch((error: unknown) => {
    throw usageError(`--config must be a file with a JSON object. ${messageOf(error)}`);
  });
  if ('name' in fields) throw usageError('The file of --config must not have the field "name". Use --rename-to.');
  return fields;
}
