import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy } from 'nats';
import { answerOnTerminal } from '../../support/cli/answerOnTerminal';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('a repair or restore on a terminal of 80 columns', () => {
  const tool = useTool();
  let server: NatsServer;
  beforeEach(async function () {
    server = await startNatsServer({ version: newestV1Version });
    if (process.platform !== 'linux') this.skip();
    writeContextFiles(tool.folder(), { prod: { url: server.url } });
    tool.env['NATS_CONTEXT'] = 'prod';
  });
  afterEach(() => server.stop());

  /** Declares six streams and writes to each. `billing` processes two messages. */
  const runApplication = (run: string, count: number) =>
    withClient(server.url, async (nc, jsm) => {
      const js = nc.jetstream();
      for (const name of ['AUDIT', 'EVENTS', 'JOBS', 'ORDERS']) {
        await jsm.streams.add({
          name,
          retention: name === 'JOBS' ? RetentionPolicy.Workqueue : RetentionPolicy.Limits,
        });
        for (let index = 0; index < count; index++) await js.publish(name, `${run} ${index}`);
      }
      for (const [name, stream] of Object.entries({ billing: 'ORDERS', shipping: 'ORDERS', workers: 'JOBS' }))
        await jsm.consumers.add(stream, { durable_name: name, ack_policy: AckPolicy.Explicit });
      for (let index = 0; index < 2; index++) await (await js.pull('ORDERS', 'billing')).ackAck();
      await (await js.views.kv('CONFIG')).put(run, 'on');
      await (await js.views.os('FILES')).putBlob({ name: run }, Buffer.from(run));
    });
  const backUpAndWipe = async () => {
    await tool.run(0, 'backup');
    await withClient(server.url, async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    });
  };
  const answer = async (code: number, args: string[], answers: Parameters<typeof answerOnTerminal>[2]) => {
    const result = await answerOnTerminal(tool, args, answers);
    const text = result.rows.join('\n');
    assert.equal(result.code, code, text);
    return { rows: result.rows, text };
  };

  describe('of six streams', () => {
    beforeEach(async () => {
      await runApplication('first', 20);
      await backUpAndWipe();
    });

    it('fits one screen and asks one question if the application has started again', async () => {
      await runApplication('second', 5);
      const { rows, text } = await answer(0, ['repair'], { 'Type prod': 'prod' });
      assert.ok(rows.length < 24, text);
      assert.match(rows[0] ?? '', /^Repair prod \(127.0.0.1:\d+\) from the backup of \d\d:\d\d UTC \(.* ago\):$/);
      assert.deepEqual(rows.slice(1, 15), [
        '  STREAM     ACTION  RETURNING  KEPT  TO DELIVER',
        '  OBJ_FILES  merge   1          2',
        '  AUDIT      merge   20         5',
        '  EVENTS     merge   20         5',
        '  KV_CONFIG  merge   1          1',
        '  ORDERS     merge   20         5     billing 18 + 2 again, shipping 20',
        '  JOBS       merge   20         5     workers 20',
        'No existing message is removed. For details, add --verbose.',
        'Messages that were deleted or processed since the backup return too.',
        'Kept messages get new sequences, so consumers and mirrors can get them again.',
        'Entries merged in place return without history, even those removed on purpose.',
        'During the restore, publishers get errors, and plain NATS messages are dropped.',
        'First stop the clients of billing on ORDERS.',
        'Type prod to repair 6 streams: prod',
      ]);
      assert.match(text, /safety backups are in jetstream-backups.prod\n[^]*\nNow restart the clients.*$/);
    });

    it('shows the same table in a dry run', async () => {
      await runApplication('second', 5);
      for (const command of [['repair'], ['restore', '--existing', 'merge']]) {
        const { rows, text } = await answer(0, [...command, '--dry-run'], {});
        assert.ok(rows.length < 24, text);
        assert.match(text, /ORDERS +merge +20 +5 +billing 18 \+ 2 again[^]*\nDry run: 6 streams/);
      }
    });

    it('fits one screen if it replaces all of them', async () => {
      await runApplication('second', 5);
      const names = ['AUDIT', 'EVENTS', 'JOBS', 'KV_CONFIG', 'OBJ_FILES', 'ORDERS'];
      const options = ['--existing', 'replace', ...names.flatMap((name) => ['--confirm', name])];
      const { rows, text } = await answer(0, ['restore', ...options], { '[y/N]': 'y' });
      assert.ok(rows.length < 24, text);
      assert.match(text, /^Restart the clients that have stayed connected/m);
    });

    it('reports the repeats that arise while it waits for the answer', async () => {
      await runApplication('second', 2);
      const typeLate = () => runApplication('third', 5).then(() => 'prod');
      const { text } = await answer(0, ['repair', '--stream', 'ORDERS'], { 'Type prod': typeLate });
      assert.match(text, /billing 18,[^]*can get them again[^]*ORDERS: Its consumers receive 4 messages again/);
    });

    it('has one line for a superseded key, and none about readers that do not exist', async () => {
      await runApplication('second', 5);
      await withClient(server.url, (nc) => nc.jetstream().publish('$KV.CONFIG.first', 'off'));
      const { text } = await answer(0, ['repair', '--stream', 'KV_CONFIG', '--dry-run'], {});
      assert.match(text, /^KV_CONFIG: The newer value or deletion of "first" is kept\.$/m);
      assert.doesNotMatch(text, /again/);
    });

    it('warns of new sequences if a stream has a mirror or an ordered consumer', async () => {
      await runApplication('second', 5);
      await withClient(server.url, async (_, jsm) => {
        await jsm.streams.add({ name: 'COPY', mirror: { name: 'AUDIT' } });
        await jsm.consumers.add('EVENTS', { name: 'watcher', ack_policy: AckPolicy.None, inactive_threshold: 600e9 });
      });
      for (const stream of ['AUDIT', 'EVENTS']) {
        const { text } = await answer(0, ['repair', '--stream', stream, '--dry-run'], {});
        assert.match(text, /can get them again/);
        assert.doesNotMatch(text, /watcher/);
      }
    });

    it('fits one screen if the server is empty', async () => {
      const { rows, text } = await answer(0, ['restore'], { '[y/N]': 'y' });
      assert.ok(rows.length < 24, text);
      assert.doesNotMatch(text, /publishers/i);
    });

    it('names both servers below the target if its backup came from one with another name', async () => {
      await server.stop();
      server = await startNatsServer({ version: server.version, port: server.port, config: 'server_name: east' });
      const { rows } = await answer(0, ['restore', '--dry-run'], {});
      assert.match(rows[0] ?? '', /^Restore prod/);
      assert.deepEqual(rows.slice(1, 3), [
        'The backup came from an unnamed server, but the target is the server or cluster',
        'east. Check that it is the right one.',
      ]);
    });

    it('counts the messages that a replace removes, and asks for the name of their stream', async () => {
      await runApplication('second', 5);
      const args = ['repair', '--stream', 'ORDERS', '--existing', 'replace'];
      const { text } = await answer(0, args, { 'Type prod': 'prod', 'Type its name': 'ORDERS' });
      assert.match(
        text,
        /TO DELIVER, AT MOST\n +ORDERS +replace +20 +up to 5 +shipping 20 again, billing 18 again[^]*with up to 5 removed messages/,
      );
    });

    it('states the reuse of sequences once before and once after a replace', async () => {
      await runApplication('second', 25);
      const streams = ['AUDIT', 'EVENTS'].flatMap((name) => ['--stream', name, '--confirm', name]);
      const { rows, text } = await answer(
        0,
        ['restore', '--existing', 'replace', '--next-sequence', 'backup', ...streams],
        { '[y/N]': 'y' },
      );
      assert.ok(rows.length < 24, text);
      assert.match(text, /^Sequences are used again[^]*\[y\/N\][^]*^Sequences are used again/m);
      assert.equal(text.match(/silently/g)?.length, 2, text);
    });

    it('keeps the deletion of consumers next to the prompt if the warnings are long', async () => {
      await runApplication('second', 5);
      await withClient(server.url, async (_, jsm) => {
        for (const name of ['AUDIT', 'EVENTS', 'ORDERS'])
          await jsm.consumers.add(name, {
            durable_name: `new${name}`.padEnd(100, 'x'),
            ack_policy: AckPolicy.Explicit,
          });
      });
      const { rows } = await answer(130, ['repair', '--existing', 'replace'], { 'Type prod': 'no' });
      assert.match(
        rows.slice(-24).join('\n'),
        /^Repair prod[^]*^Consumers that are not in the backup will be deleted\.$/m,
      );
    });

    it('keeps every sentence with --verbose, and changes nothing after a wrong answer', async () => {
      await runApplication('second', 5);
      const { text } = await answer(130, ['repair', '--verbose'], { 'Type prod': 'y' });
      assert.match(text, /These sequences of the backup return: 1 to 20[^]*does not match prod. Nothing was changed/);
    });
  });

  it('mentions neither temporary readers nor the data directory in a move to another server', async () => {
    const source = await startNatsServer({ version: newestVersion });
    try {
      writeContextFiles(tool.folder(), { old: { url: source.url } });
      await withClient(source.url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'ORDERS' });
        await nc.jetstream().publish('ORDERS');
        await jsm.consumers.add('ORDERS', {
          name: 'watcher',
          ack_policy: AckPolicy.None,
          mem_storage: true,
          inactive_threshold: 600e9,
        });
      });
      await tool.run(0, 'backup', '--context', 'old');
    } finally {
      await source.stop();
    }
    const { text } = await answer(0, ['restore', '--name', 'old', '--verbose'], { '[y/N]': 'y' });
    assert.doesNotMatch(text, /watcher|data directory/);
  });

  it('shows the target, the totals and the cautions of 300 streams next to the prompt', async () => {
    await withClient(server.url, async (nc, jsm) => {
      for (let index = 0; index < 300; index++) {
        await jsm.streams.add({ name: `S${index}` });
        await nc.jetstream().publish(`S${index}`);
      }
    });
    await backUpAndWipe();
    const { rows, text } = await answer(0, ['repair'], { 'Type prod': 'prod' });
    assert.ok(rows.length < 24, text);
    assert.match(text, /^Repair prod[^]*294 more\n +Total +300\n[^]*Do not create or delete streams/);
  });
});
