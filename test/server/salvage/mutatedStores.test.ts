import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { assessSalvage } from '../../../src/engine';
import { plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { mutateBytes } from '../../support/mutation/mutateBytes';
import { SeededRandom, testSeed } from '../../support/mutation/seededRandom';
import { useStoreSite } from '../../support/salvage/storeSite';
import { withNatsServer } from '../../support/servers/natsServer';
import { streamFolderOf } from '../../support/servers/streamFolderOf';
import { natsServerVersions } from '../../support/servers/tools';
import { readStream, withClient, type RestorableStreamState } from '../../support/streams/sampleStreams';

const seedCount = Number(process.env['JETSTREAM_TEST_MUTATED_STORES'] ?? 20);
const hostileBytes = 2 * 1024 * 1024;

/** Returns bytes that make a reader try a record or a compressed chunk at as many offsets as possible. */
function createHostileBytes(block: Buffer, random: SeededRandom): Buffer {
  const recordStart = Buffer.from(block.subarray(0, 22));
  recordStart.writeUint32LE(hostileBytes / 2);
  const chunkStart = Buffer.of(0, 0, 0, 8, 1, 2, 3, 4, 0x80, 0x80, 0x40);
  return random.pick([
    () => Buffer.alloc(hostileBytes, recordStart),
    () => Buffer.concat([Buffer.from('cmp\x01'), Buffer.alloc(hostileBytes, chunkStart)]),
    () => Buffer.from(Buffer.alloc(hostileBytes).map(() => random.intBelow(256))),
  ])();
}

/** Mutates or deletes up to three files of a stream, and returns their names. */
function mutateFiles(folder: string, random: SeededRandom): string[] {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(join(folder, name)).isFile())
    .sort();
  const names = [...new Set(Array.from({ length: 1 + random.intBelow(3) }, () => random.pick(files)))];
  for (const name of names) {
    const path = join(folder, name);
    const bytes = readFileSync(path);
    const isHostile = name.endsWith('.blk') && random.oneIn(3);
    if (random.oneIn(8)) rmSync(path);
    else
      writeFileSync(
        path,
        isHostile ? Buffer.concat([createHostileBytes(bytes, random), bytes]) : mutateBytes(bytes, random),
      );
  }
  return names;
}

for (const version of natsServerVersions) {
  describe(`salvaging mutated stores of nats-server ${version}`, () => {
    const { newFolder, writeStore, salvage } = useStoreSite(version);

    it('invents no message, and reports every one that is missing', async () => {
      let original!: RestorableStreamState;
      const template = await writeStore(async (url) => {
        await withClient(url, async (nc, jsm) => {
          // This limit makes the server use blocks of 32 kB.
          await jsm.streams.add({ name: 'S', subjects: ['s.*'], max_bytes: 120_000 });
          await jsm.consumers.add('S', { durable_name: 'reader', ack_policy: AckPolicy.Explicit });
          for (let seq = 1; seq <= 120; seq++)
            await nc.jetstream().publish(`s.${seq % 3}`, `message ${seq}`.padEnd(900));
          await (await (await nc.jetstream().consumers.get('S', 'reader')).next())?.ackAck();
        });
        original = await readStream(url, 'S');
      });
      await withNatsServer({ version }, async ({ url }) => {
        for (let seed = testSeed; seed < testSeed + seedCount; seed++) {
          const store = newFolder();
          cpSync(template, store, { recursive: true });
          const label = `seed ${seed}: ${mutateFiles(streamFolderOf(store, 'S'), new SeededRandom(seed)).join(', ')}`;
          const salvaged = await salvage(store);
          const [stream] = salvaged.streams;
          assert.equal(stream?.outcome, 'salvaged', `${label}: ${stream?.error?.message}`);
          const [restore] = (await runRestore(restoreRequest(plainSettings(url), salvaged.directory!))).result.streams;
          assert.equal(restore?.outcome, 'restored', `${label}: ${restore?.error?.message}`);
          const { messages } = await readStream(url, 'S');
          await withClient(url, (_, jsm) => jsm.streams.delete('S'));
          rmSync(store, { recursive: true });

          const restored = new Set(messages.map(({ seq }) => seq));
          assert.deepEqual(
            messages,
            original.messages.filter(({ seq }) => restored.has(seq)),
            label,
          );
          // Without an index, a missing block cannot be distinguished from messages that a limit removed.
          const isReported = (seq: number) =>
            stream.lostSequences.some(({ first, last }) => Number(first) <= seq && seq <= Number(last)) ||
            (stream.mayHaveDeletedMessages && assessSalvage(salvaged).status === 'incomplete');
          const unreported = original.messages
            .map(({ seq }) => seq)
            .filter((seq) => !restored.has(seq) && !isReported(seq));
          assert.deepEqual(unreported, [], label);
        }
      });
    });
  });
}
