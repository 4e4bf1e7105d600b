import assert from 'node:assert/strict';
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { create as createTar } from 'tar';
import { assessSalvage, verifyBackup, type SalvageResult } from '../../../src/engine';
import { encodeConsumerState } from '../../../src/engine/archive/v1/consumerStateFile';
import { runDrill } from '../../support/engine/drillRun';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { SeededRandom, testSeed } from '../../support/mutation/seededRandom';
import { useStoreSite } from '../../support/salvage/storeSite';
import { withNatsServer } from '../../support/servers/natsServer';
import { firstBlockOf, streamFolderOf } from '../../support/servers/streamFolderOf';
import { natsServerVersions } from '../../support/servers/tools';
import { readStream, withClient, type RestorableStreamState } from '../../support/streams/sampleStreams';

const count = 200;
const bodyOf = (seq: number) => `message ${seq} `.padEnd(450, '.');
const lostIn = ({ streams }: SalvageResult) =>
  streams[0]!.lostSequences.map(({ first, last }) => [Number(first), Number(last)]);

for (const version of natsServerVersions) {
  describe(`salvaging a damaged store of nats-server ${version}`, () => {
    const { newFolder, writeStore, salvage, restoreAll } = useStoreSite(version);
    let template = '';
    let backups = '';
    let original: RestorableStreamState;
    let store = '';
    const pathOf = (...names: string[]) => join(streamFolderOf(store, 'ORDERS'), ...names);
    const listBlocks = () =>
      readdirSync(pathOf('msgs'))
        .filter((name) => name.endsWith('.blk'))
        .sort();

    before(async () => {
      backups = newFolder();
      template = await writeStore(async (url) => {
        await withClient(url, async (nc, jsm) => {
          // This limit makes the server use blocks of 32 kB.
          await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.*'], max_bytes: 120_000, max_age: 86_400e9 });
          await jsm.consumers.add('ORDERS', { durable_name: 'reader', ack_policy: AckPolicy.Explicit });
          for (let seq = 1; seq <= count; seq++) await nc.jetstream().publish(`orders.${seq % 3}`, bodyOf(seq));
          await (await (await nc.jetstream().consumers.get('ORDERS', 'reader')).next())?.ackAck();
        });
        await runBackup(backupRequest(plainSettings(url), backups, { data: false }));
        original = await readStream(url, 'ORDERS');
      });
    });
    beforeEach(() => cpSync(template, (store = newFolder()), { recursive: true }));

    /** Returns the sequence of each byte of a block. */
    function mapBytes(block: Buffer): number[] {
      const owners: number[] = [];
      while (owners.length < block.length)
        owners.push(...Array<number>(block.readUint32LE(owners.length)).fill(block.readUint32LE(owners.length + 4)));
      return owners;
    }

    for (const hasIndex of [true, false]) {
      it(`keeps every untouched message and names the others ${hasIndex ? 'with' : 'without'} an index`, async () => {
        const random = new SeededRandom(testSeed);
        const touched = new Set<number>();
        assert.ok(listBlocks().length > 2);
        for (const [index, name] of listBlocks().slice(0, -1).entries()) {
          const block = readFileSync(pathOf('msgs', name));
          const owners = mapBytes(block);
          const change = (at: number, mask: number) => touched.add(owners[at]!) && (block[at]! ^= mask);
          // The checksum does not cover the length of the subject, at offset 20 of a record.
          const isCovered = (at: number) => ![20, 21].includes(at - owners.indexOf(owners[at]!));
          for (const at of Array.from({ length: 6 }, () => random.intBelow(block.length)).filter(isCovered))
            change(at, 1 << random.intBelow(8));
          for (const offset of [0, 1, 4]) change(owners.indexOf(random.pick(owners)) + offset, 1 << random.intBelow(8));
          const from = index === 0 ? 0 : random.intBelow(block.length - 2000);
          for (let at = from; at < from + 2000; at++) change(at, 1 + random.intBelow(255));
          writeFileSync(pathOf('msgs', name), block);
        }
        if (!hasIndex)
          for (const name of readdirSync(pathOf('msgs'))) if (!name.endsWith('.blk')) rmSync(pathOf('msgs', name));

        const result = await salvage(store);
        const lost = lostIn(result).flatMap(([first, last]) =>
          Array.from({ length: last! - first! + 1 }, (_, at) => first! + at),
        );
        assert.deepEqual(
          lost,
          [...touched].sort((a, b) => a - b),
        );
        assert.deepEqual(
          result.streams[0]?.damagedFiles.map(({ file }) => file),
          listBlocks()
            .slice(0, -1)
            .map((name) => `msgs/${name}`),
        );
        assert.equal(result.streams[0].mayHaveDeletedMessages, !hasIndex);
        assert.equal(assessSalvage(result).status, 'incomplete');
        const { messages, lastSeq } = (await restoreAll(result))['ORDERS']!;
        assert.deepEqual(
          { messages, lastSeq },
          { messages: original.messages.filter(({ seq }) => !touched.has(seq)), lastSeq: count },
        );
      });
    }

    it('reports a missing block and a shortened one, and reuses no sequence', async () => {
      const [, second = '', ...rest] = listBlocks();
      const missing = mapBytes(readFileSync(pathOf('msgs', second)));
      rmSync(pathOf('msgs', second));
      const last = pathOf('msgs', rest.at(-1)!);
      truncateSync(last, mapBytes(readFileSync(last)).indexOf(count));
      const result = await salvage(store);
      assert.deepEqual(lostIn(result), [
        [missing[0], missing.at(-1)],
        [count, count],
      ]);
      assert.match(assessSalvage(result).details.join('\n'), /msgs\/2\.blk is missing/);
      assert.equal((await restoreAll(result))['ORDERS']?.lastSeq, count);
      const { messages } = await finishRun((ctx) => verifyBackup({ source: result.directory!, parallel: 1 }, ctx));
      assert.match(messages.join('\n'), /The salvage of stream ORDERS reported: Lost /);
    });

    it('reports a block between others whose files and index are all missing', async () => {
      const missing = mapBytes(readFileSync(pathOf('msgs', '2.blk')));
      for (const name of readdirSync(pathOf('msgs'))) if (/^(2\.|index)/.test(name)) rmSync(pathOf('msgs', name));
      const { status, details } = assessSalvage(await salvage(store, { dryRun: true }));
      assert.equal(status, 'incomplete');
      assert.match(
        details.join(),
        new RegExp(`No block exists for \\d+ sequences: ${missing[0]}–${missing.at(-1)}\\.`),
      );
    });

    it('writes a set that passes a drill although messages were deleted from several blocks and at the end', async () => {
      await withNatsServer({ version, storeDirectory: store }, async (server) => {
        await withClient(server.url, async (_, jsm) => {
          for (const seq of [80, 81, 140, count]) await jsm.streams.deleteMessage('ORDERS', seq);
        });
        await server.end();
      });
      const { streams } = await runDrill((await salvage(store)).directory!, version);
      assert.deepEqual([streams[0]?.outcome, streams[0]?.comparedMessages], ['passed', count - 4]);
    });

    it('replaces an unreadable configuration without dropping messages', async () => {
      writeFileSync(pathOf('meta.inf'), '');
      const config = join(newFolder(), 'stream_ORDERS.json');
      writeFileSync(
        config,
        JSON.stringify({ name: 'ORDERS', subjects: ['orders.>'], max_msgs: 5, max_age: 1e8, duplicate_window: 1e8 }),
      );
      const cases = { derived: {}, backup: { backupFolder: backups }, file: { backupFolder: backups, config } };
      for (const [origin, request] of Object.entries(cases)) {
        const result = await salvage(store, request);
        assert.equal(result.streams[0]?.configurationFrom, origin);
        assert.equal(assessSalvage(result).status, 'incomplete');
        assert.deepEqual(await restoreAll(result), { ORDERS: original });
      }
    });

    it('keeps a consumer whose position is damaged, and names one that is lost', async () => {
      cpSync(pathOf('obs', 'reader'), pathOf('obs', 'other'), { recursive: true });
      writeFileSync(pathOf('obs', 'other', 'meta.inf'), '{');
      writeFileSync(pathOf('obs', 'reader', 'o.dat'), 'junk');
      const result = await salvage(store);
      assert.match(
        assessSalvage(result).details.join('\n'),
        /Consumer other is lost.*\n.*position of consumer reader is lost/,
      );
      const { consumers } = (await restoreAll(result))['ORDERS']!;
      assert.deepEqual(
        consumers.map(({ name, pending }) => [name, pending]),
        [['reader', count]],
      );
    });

    it('never calls a stream complete if its blocks or a position are missing or impossible', async () => {
      const state = { consumer: 1n, stream: 1n };
      const beyondEnd = { ackFloor: state, delivered: { consumer: 2n, stream: 900n }, pending: [], redelivered: [] };
      const faults: [() => void, RegExp][] = [
        [() => rmSync(pathOf('msgs', '1.blk')), /Lost \d+ sequences: 1–/],
        [() => rmSync(pathOf('msgs'), { recursive: true }), /msgs has neither a record nor an index/],
        [() => rmSync(pathOf('obs', 'reader', 'o.dat')), /position of consumer reader is lost/],
        [() => writeFileSync(pathOf('obs', 'reader', 'o.dat'), encodeConsumerState(beyondEnd)), /impossible|Lost 700/],
        [() => writeFileSync(pathOf('obs', 'reader', 'meta.sum'), '0'.repeat(16)), /Consumer reader is lost/],
      ];
      for (const [damage, finding] of faults) {
        cpSync(template, (store = newFolder()), { recursive: true });
        damage();
        assert.match(assessSalvage(await salvage(store, { dryRun: true })).details.join('\n'), finding);
      }
    });

    it('reads a renamed folder and a tar file, and changes nothing', async () => {
      const describeFiles = () =>
        readdirSync(store, { recursive: true, encoding: 'utf8' }).map((name) => [
          name,
          statSync(join(store, name)).ctimeMs,
        ]);
      const file = join(newFolder(), 'volume.tgz');
      await createTar({ file, cwd: store, gzip: true, prefix: 'var/lib/nats' }, ['.']);
      mkdirSync(join(store, 'rescued'));
      renameSync(pathOf(), join(store, 'rescued', 'copy'));
      const before = describeFiles();
      for (const source of [file, join(store, 'rescued', 'copy')]) {
        const result = await salvage(source);
        assert.deepEqual(assessSalvage(result).details, []);
        assert.deepEqual(await restoreAll(result), { ORDERS: original });
      }
      const backupFolder = newFolder();
      assert.equal((await salvage(store, { dryRun: true, backupFolder })).streams[0]?.messages, count);
      assert.deepEqual([describeFiles(), readdirSync(backupFolder)], [before, []]);
    });

    it('asks which account or store is meant', async () => {
      cpSync(join(store, 'jetstream', '$G'), join(store, 'jetstream', 'SHOP'), { recursive: true });
      await assert.rejects(salvage(store), /has streams of the accounts \$G and SHOP/);
      await assert.rejects(salvage(store, { account: 'TYPO' }), /no streams of account TYPO/);
      await assert.rejects(salvage(store, { streams: ['TYPO'] }), /no stream TYPO/);
      assert.deepEqual(
        (await salvage(store, { dryRun: true })).streams.map(({ account }) => account),
        ['$G', 'SHOP'],
      );
      assert.equal(assessSalvage(await salvage(store, { account: 'SHOP' })).status, 'ok');
      await assert.rejects(
        salvage(store, { backupFolder: join(store, 'jetstream', 'backups') }),
        /must not be changed/,
      );
      cpSync(template, join(store, 'second'), { recursive: true });
      await assert.rejects(salvage(store), /contains 2 stores/);
      await assert.rejects(salvage(pathOf('meta.inf')), /is not a complete tar file/);
      await assert.rejects(salvage(newFolder()), /contains no stream/);
    });

    it('refuses a store that a server is using @versions', async function () {
      if (process.platform !== 'linux') this.skip();
      await withNatsServer({ version, storeDirectory: store }, async ({ url }) => {
        await withClient(url, (nc) => nc.jetstream().publish('orders.1', 'new'));
        await assert.rejects(salvage(store), /is in use by/);
      });
    });
  });
}

describe('salvaging a compressed block', () => {
  const { newFolder, writeStore, salvage } = useStoreSite(natsServerVersions.at(-1) ?? '');

  it('loses at most the messages of the damaged chunk', async () => {
    const total = 10_000;
    const template = await writeStore((url) =>
      withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'LOG', compression: 's2' as never });
        for (let seq = 1; seq < total; seq++) nc.publish('LOG', `line ${seq} `.repeat(100));
        await nc.jetstream().publish('LOG', 'last');
      }),
    );
    const file = (store: string) => firstBlockOf(store, 'LOG');
    const block = readFileSync(file(template));
    assert.equal(block.toString('latin1', 0, 3), 'cmp');
    const secondChunk = 22 + block.readUintLE(19, 3);
    const faults: Record<string, number[]> = {
      none: [],
      magic: [0],
      length: [secondChunk + 1],
      checksum: [secondChunk + 5],
      content: [secondChunk + 5000],
      start: [...Array(512).keys()],
    };
    for (const [name, offsets] of Object.entries(faults)) {
      const store = newFolder();
      cpSync(template, store, { recursive: true });
      writeFileSync(
        file(store),
        block.map((byte, at) => (offsets.includes(at) ? byte ^ 0x55 : byte)),
      );
      const result = await salvage(store, { dryRun: true });
      const lostCount = lostIn(result).reduce((sum, [first, last]) => sum + last! - first! + 1, 0);
      assert.equal(result.streams[0]!.messages + lostCount, total, name);
      assert.ok(
        name === 'content' || name === 'start' ? lostCount > 0 && lostCount < 1300 : lostCount === 0,
        `${name}: ${lostCount}`,
      );
    }
  });
});
