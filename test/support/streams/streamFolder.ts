import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { archiveNames, backupJsonName } from '../../../src/engine/backupSet/layout/layout';
import type { ArchiveFormat } from '../../../src/engine/model';
import {
  block,
  toBlockFile,
  buildMetaFiles,
  buildV2Archive,
  encodeS2,
  createStateEntry,
  buildStreamMetaFiles,
  buildTar,
  type TestFile,
} from '../../unit/archive/makeArchive';

/**
 * Description of a synthetic stream backup. Its archive is structurally intact, whatever its names and configuration
 * contain.
 */
export interface SyntheticBackup {
  format: ArchiveFormat;
  config: { name: string; [field: string]: unknown };
  /** Subjects of the messages. Each entry produces one empty message. */
  subjects?: string[];
  /** Timestamp of each message in Unix milliseconds. */
  times?: number[];
  consumers?: { name: string; config: object }[];
}

/** Encoded state of a consumer that has never delivered a message. */
const unusedConsumerState = Uint8Array.of(22, 2, 0, 0, 0, 0, 0, 0);

/** Builds the archive bytes of a synthetic backup. */
export async function buildSyntheticArchive({
  format,
  config,
  subjects = [],
  times,
  consumers = [],
}: SyntheticBackup): Promise<Buffer> {
  const { name } = config;
  const messages = subjects.map((subject, index) => {
    const time = times?.[index];
    return { seq: index + 1, subject, ...(time === undefined ? {} : { time: BigInt(time) * 1_000_000n }) };
  });
  if (format === 'v2') {
    const sizes = subjects.map((subject) => 30 + Buffer.byteLength(subject));
    const range = { first_seq: messages.length === 0 ? 0 : 1, last_seq: messages.length };
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    const state = { messages: messages.length, bytes, consumer_count: consumers.length, ...range };
    const zeroPosition = { consumer_seq: 0, stream_seq: 0 };
    const consumerEntries = consumers.map((each) => ({
      name: `consumers/${each.name}`,
      body: JSON.stringify({ config: each.config, state: { delivered: zeroPosition, ack_floor: zeroPosition } }),
    }));
    return encodeS2(
      buildV2Archive([
        createStateEntry(state),
        ...consumerEntries,
        ...messages.map((each) => ({ ...each, name: each.subject })),
      ]),
    );
  }
  const files: TestFile[] = await buildStreamMetaFiles(name, config);
  if (messages.length > 0) files.push(toBlockFile(1, await block(name, 1, messages)));
  for (const each of consumers) {
    const meta = { Created: '2026-11-24T00:23:39.6Z', Name: each.name, ...each.config };
    files.push(...(await buildMetaFiles(name, meta, each.name)));
    files.push({ path: `obs/${each.name}/o.dat`, content: unusedConsumerState });
  }
  return encodeS2(buildTar(files));
}

/** Writes a synthetic backup as a stream backup folder, and returns the folder. */
export async function writeStreamFolder(folder: string, backup: SyntheticBackup): Promise<string> {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, archiveNames[backup.format]), await buildSyntheticArchive(backup));
  writeFileSync(join(folder, backupJsonName), JSON.stringify({ config: backup.config, state: {} }));
  return folder;
}
