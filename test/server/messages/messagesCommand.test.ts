import assert from 'node:assert/strict';
import { isUtf8 } from 'node:buffer';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { headers } from 'nats';
import { exportMessages, type BackupResult } from '../../../src/engine';
import { useToolWithServer } from '../../support/cli/useConfigurationTool';
import { flipBit } from '../../support/disk/flipBit';
import { testKey } from '../../support/encryption/testKeys';
import { finishRun } from '../../support/engine/engineRun';
import { withFault } from '../../support/faults/withFault';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const parseLines = (text: string) =>
  text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as unknown);

for (const version of natsServerVersions)
  describe(`the messages command on nats-server ${version}`, () => {
    const { folder, url, run, runWithJson, runInShell } = useToolWithServer(version);
    const backUp = async (...args: string[]) =>
      (await runWithJson<BackupResult>(0, 'backup', ...args)).result.directory ?? '';
    const print = async (source: string, ...args: string[]) =>
      parseLines((await run(0, 'messages', source, 'ORDERS', ...args)).out);

    /** Publishes text, empty and large binary messages, of which some have headers. Then deletes two earlier ones. */
    const change = (count: number, deletedSeq: number) =>
      withClient(url(), async (nc, jsm) => {
        for (let id = 0; id < count; id++) {
          const header = headers();
          for (const value of ['é', String(id)]) header.append('Trace', value);
          const body = [`{"id":${id}}\n\x1b\x9b😀`, '', randomBytes(300_000)][id % 3];
          await nc.jetstream().publish(`orders.${id % 2 ? 'eu' : 'us'}`, body, id % 4 ? {} : { headers: header });
        }
        await jsm.streams.deleteMessage('ORDERS', deletedSeq, false);
        await jsm.streams.deleteMessage('ORDERS', deletedSeq + 3, true);
      });

    const readWithClient = () =>
      withClient(url(), async (_, jsm) => {
        const { state } = await jsm.streams.info('ORDERS', { deleted_details: true });
        const messages = [];
        for (let seq = state.first_seq; seq <= state.last_seq; seq++) {
          if (state.deleted.includes(seq)) continue;
          const { timestamp, subject, header, data } = await jsm.streams.getMessage('ORDERS', { seq });
          const body = Buffer.from(data);
          messages.push({
            seq,
            time: `${timestamp.slice(0, 19)}.${timestamp.slice(20, -1).padEnd(9, '0')}Z`,
            subject,
            headers: Object.fromEntries(header),
            ...(isUtf8(body) ? { data: body.toString() } : { dataBase64: body.toString('base64') }),
          });
        }
        return messages;
      });

    beforeEach(async () => {
      await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] }));
      await change(24, 1);
    });

    it(`prints what a client reads @versions${version === natsServerVersions.at(-1) ? ' @quick' : ''}`, async () => {
      assert.deepEqual(await print(await backUp()), await readWithClient());
    });

    it('reads an encrypted chain only with its key @versions', async () => {
      const args = ['--incremental', '--recipient', testKey.recipient];
      await backUp(...args);
      await change(3, 7);
      const { directory = '', streams } = (await runWithJson<BackupResult>(0, 'backup', ...args)).result;
      assert.deepEqual(streams[0]?.increment, { messages: 3 });
      assert.equal((await run(1, 'messages', directory, 'ORDERS')).out, '');
      writeFileSync(folder('key'), testKey.identity, { mode: 0o600 });
      assert.deepEqual(await print(directory, '--identity', 'key'), await readWithClient());
    });

    it('does not warn of deleted messages in a chain whose stream has a limit @versions', async () => {
      await withClient(url(), (_, jsm) => jsm.streams.update('ORDERS', { max_msgs: 20 }));
      await backUp('--incremental');
      await change(3, 12);
      const { directory = '', streams } = (await runWithJson<BackupResult>(0, 'backup', '--incremental')).result;
      assert.deepEqual(streams[0]?.increment, { messages: 3 });
      await run(0, 'copy', directory, 'full', '--full');
      // The copy lacks the suffix that the name of a second backup within one second has.
      const [copy = assert.fail('no copy')] = readdirSync(folder('full', 'prod')).filter((name) => /^\d/.test(name));
      for (const source of [directory, folder('full', 'prod', copy)]) {
        const { out, log } = await run(0, 'messages', source, 'ORDERS');
        assert.deepEqual(parseLines(out), await readWithClient());
        assert.doesNotMatch(log, /may include/);
      }
    });

    it("reads a set by its name, a packed set and the NATS CLI's backup", async () => {
      const set = await backUp();
      execFileSync('tar', ['czf', folder('set.tgz'), '-C', set, '.']);
      await runNatsCliOrThrow(['--server', url(), 'stream', 'backup', 'ORDERS', folder('cli')]);
      for (const source of [basename(set), 'set.tgz', 'cli'])
        assert.deepEqual(await print(source), await readWithClient());
    });

    it('filters by subject, sequence and time', async () => {
      const set = await backUp();
      const all = await readWithClient();
      const expected = all.filter(({ seq, subject }) => seq <= 10 && subject === 'orders.eu');
      assert.deepEqual(await print(set, '--subject', '*.eu', '--subject', 'none', '--until', '10'), expected);
      assert.deepEqual(await print(set, '--until', all[4]?.time ?? ''), all.slice(0, 5));
      assert.deepEqual(await print(set, '--subject', 'none'), []);
    });

    it('saves the messages to a file', async () => {
      const { result } = await runWithJson<{ messages: number }>(
        0,
        'messages',
        await backUp(),
        'ORDERS',
        '--output',
        'out',
      );
      assert.equal(result.messages, 22);
      assert.deepEqual(parseLines(readFileSync(folder('out'), 'utf8')), await readWithClient());
    });

    it('rejects an unknown stream and invalid options', async () => {
      const set = await backUp();
      assert.match((await run(1, 'messages', set, 'orders')).log, /Its streams: ORDERS/);
      for (const flags of [['--json'], ['--until', 'soon'], ['--subject', 'a..b']])
        await run(2, 'messages', set, 'ORDERS', ...flags);
    });

    it('exits with 4 and writes nothing if the archive is damaged @versions', async () => {
      const set = await backUp();
      flipBit(set, 'ORDERS');
      const before = readdirSync(folder());
      assert.equal((await run(4, 'messages', set, 'ORDERS')).out, '');
      await run(4, 'messages', set, 'ORDERS', '--output', 'out');
      assert.deepEqual(readdirSync(folder()), before);
    });

    it('ends quietly if the reader closes the pipe', async () => {
      const line = `set -o pipefail; jetstream-backup messages '${await backUp()}' ORDERS --no-progress 2>log | head -n 1`;
      assert.deepEqual(parseLines(await runInShell(line)), (await readWithClient()).slice(0, 1));
      assert.equal(readFileSync(folder('log'), 'utf8'), '');
    });

    it('leaves no file if a cancellation terminates its worker', async () => {
      const request = { source: await backUp(), stream: 'ORDERS', output: folder('out', 'orders.jsonl') };
      mkdirSync(folder('out'));
      const controller = new AbortController();
      const effect = () => new Promise<void>(() => controller.abort());
      await withFault({ calls: ['sync'], place: folder('out'), nth: 1, effect }, () =>
        assert.rejects(
          finishRun((ctx) => exportMessages(request, ctx), controller.signal),
          { code: 'cancelled' },
        ),
      );
      assert.deepEqual(readdirSync(folder('out')), []);
    });

    it('can be canceled while it waits for a stalled reader', async () => {
      const source = await backUp();
      const controller = new AbortController();
      let writes = 0;
      const output = () => {
        writes++;
        return new Promise<void>(() => controller.abort());
      };
      const running = finishRun((ctx) => exportMessages({ source, stream: 'ORDERS', output }, ctx), controller.signal);
      await assert.rejects(running, { code: 'cancelled' });
      assert.equal(writes, 1);
    });
  });
