import type { ArchivedConsumer, ConsumerState } from '../../archive/bytes/consumerState';
import { hashKeys } from '../../archive/bytes/highwayHash';
import { limits } from '../../archive/bytes/limits';
import { checkConsumerName, consumerFromMeta } from '../../archive/bytes/metaFile';
import type { AssetKey } from '../../archive/store/storeCipher';
import { decodeConsumerState } from '../../archive/v1/consumerState';
import type { StreamFiles } from './streamFiles';

const start = { consumer: 0n, stream: 0n };
const initialState: ConsumerState = { delivered: start, ackFloor: start, pending: [], redelivered: [] };

/** Reads the consumers of a stream, and returns them with a sentence for each one that is lost or was changed. */
export async function readConsumers(
  files: StreamFiles,
): Promise<{ consumers: ArchivedConsumer[]; problems: string[] }> {
  const consumers: ArchivedConsumer[] = [];
  const problems: string[] = [];
  // A consumer's name cannot contain a dot, unlike the files that desktops add to folders.
  for (const name of (await files.list('obs')).filter((each) => !each.includes('.'))) {
    const prefix = `obs/${name}/`;
    const key = await files.openKey(`${prefix}meta.key`, `.${name}`);
    const metadata = await files.readMetadata(prefix, key, () => hashKeys.consumer(files.access.stream, name));
    const config = metadata && orUndefined(() => toConfig(name, metadata.json));
    if (metadata === undefined || config === undefined) {
      files.noteDamage(`${prefix}meta.inf`, 'is not the configuration of this consumer');
      problems.push(`Consumer ${name} is lost, because its configuration cannot be read.`);
      continue;
    }
    if (!metadata.matchesChecksum) problems.push(`The configuration of consumer ${name} may be damaged. Check it.`);
    const state = await readState(files, `${prefix}o.dat`, key);
    if (state === undefined) problems.push(`The position of consumer ${name} is lost, so it starts again.`);
    const { Created: created } = metadata.json;
    consumers.push({ name, config, state: state ?? initialState, ...(typeof created === 'string' && { created }) });
  }
  return { consumers, problems };
}

/** @throws BackupError `archiveDamaged` */
function toConfig(name: string, json: Parameters<typeof consumerFromMeta>[0]): ArchivedConsumer['config'] {
  const config = consumerFromMeta(json);
  checkConsumerName(name, config);
  return config;
}

async function readState(
  files: StreamFiles,
  file: string,
  key: AssetKey | 'none' | undefined,
): Promise<ConsumerState | undefined> {
  const stored = await files.read(file, limits.consumer);
  // A consumer that has delivered nothing may have no file.
  if (stored === undefined) return files.damage.has(file) ? undefined : initialState;
  const plain = key === 'none' ? stored : key?.openFile(stored);
  return (plain && orUndefined(() => decodeConsumerState(plain))) ?? files.noteDamage(file, 'is not a valid position');
}

function orUndefined<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}
