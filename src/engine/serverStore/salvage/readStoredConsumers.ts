import type { ArchivedConsumer, ConsumerState } from '../../archive/bytes/consumerState';
import { hashKeys } from '../../archive/bytes/highwayHash';
import { limits } from '../../archive/bytes/limits';
import { checkConsumerName, consumerFromMeta } from '../../archive/bytes/metaFile';
import type { AssetKey } from '../../archive/store/storeCipher';
import { decodeConsumerState } from '../../archive/v1/consumerStateFile';
import { messageOf } from '../../errors';
import type { StreamFiles } from './streamFiles';

const start = { consumer: 0n, stream: 0n };
const initialState: ConsumerState = { delivered: start, ackFloor: start, pending: [], redelivered: [] };

export interface SalvagedConsumers {
  consumers: ArchivedConsumer[];
  /** A sentence for each consumer that is lost or was changed. */
  problems: string[];
}

/** @param streamReplicas The stream's number of replicas, which a consumer inherits by default. */
export async function readStoredConsumers(files: StreamFiles, streamReplicas: number): Promise<SalvagedConsumers> {
  const consumers: ArchivedConsumer[] = [];
  const problems: string[] = [];
  const names = await files.list('obs').catch((error: unknown) => {
    problems.push(`The consumers are lost. ${messageOf(error)}`);
    return [];
  });
  // A consumer's name cannot contain a dot, unlike the files that desktops add to folders.
  for (const name of names.filter((each) => !each.includes('.'))) {
    const prefix = `obs/${name}/`;
    const key = await files.openKey(`${prefix}meta.key`, `.${name}`);
    const metadata = await files.readMetadata(prefix, key, () => hashKeys.consumer(files.access.stream, name));
    // A server abandons the restore of the whole stream if it rejects one consumer.
    const config = metadata?.matchesChecksum === true ? orUndefined(() => toConfig(name, metadata.json)) : undefined;
    if (metadata === undefined || config === undefined) {
      files.noteDamage(`${prefix}meta.inf`, 'is not the configuration of this consumer');
      problems.push(`Consumer ${name} is lost, because its configuration is damaged.`);
      continue;
    }
    const state = await readState(files, `${prefix}o.dat`, key, (Number(config['num_replicas']) || streamReplicas) > 1);
    if (state === undefined) problems.push(`The position of consumer ${name} is lost, so it starts again.`);
    const { Created: created } = metadata.json;
    consumers.push({ name, config, state: state ?? initialState, ...(typeof created === 'string' && { created }) });
  }
  return { consumers, problems };
}

/** Moves back each consumer whose position is impossible, because it would skip messages. A position has no checksum. */
export function rewindImpossiblePositions(salvaged: SalvagedConsumers, lastSeq: bigint): void {
  for (const consumer of salvaged.consumers) {
    const { delivered, ackFloor } = consumer.state;
    if (delivered.consumer === 0n || (delivered.stream <= lastSeq && ackFloor.consumer <= delivered.consumer)) continue;
    const floor = ackFloor.stream <= lastSeq && ackFloor.consumer <= delivered.consumer ? ackFloor : start;
    consumer.state = { ...initialState, delivered: floor, ackFloor: floor };
    salvaged.problems.push(
      `The position of consumer ${consumer.name} is impossible, so it continues after sequence ${floor.stream}.`,
    );
  }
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
  isReplicated: boolean,
): Promise<ConsumerState | undefined> {
  const stored = await files.read(file, limits.consumer);
  // Only a replicated consumer has no file before its first delivery.
  if (stored === undefined)
    return isReplicated && !files.damage.has(file) ? initialState : files.noteDamage(file, 'is missing');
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
