import assert from 'node:assert/strict';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  findPrintedCommand,
  listPrintedCommands,
  useConfigurationTool,
} from '../../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { eventually } from '../../../support/eventually';
import { startNatsServer, type NatsServer, type NatsServerOptions } from '../../../support/servers/natsServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { streamFolderOf } from '../../../support/servers/streamFolderOf';
import { natsServerVersions, newestV1Version, newestVersion } from '../../../support/servers/tools';
import {
  consume,
  createConsumer,
  createNumberedStream,
  publishNumbered,
  range,
  requestApi,
} from '../../../support/streams/consumerClients';
import { withClient } from '../../../support/streams/sampleStreams';

type ActBefore = (request: RegExp, act: (relay: Relay) => Promise<unknown>) => void;

describe('restoring a stream whose files the server may have skipped at startup', () => {
  const cleanUp = useCleanUp();
  const tool = useConfigurationTool();
  let server: NatsServer;
  let account: string | undefined;
  const readInfo = (name = 'ORDERS') => withClient(server.url, (_, jsm) => jsm.streams.info(name));
  const update = (changes: object) => withClient(server.url, (_, jsm) => jsm.streams.update('ORDERS', changes));
  const run = async (exitCode: number, ...args: string[]) => {
    const { out, log } = await tool.run(exitCode, ...args);
    return out + log;
  };

  async function start(options: Partial<NatsServerOptions> & { account?: string } = {}): Promise<void> {
    server = cleanUp(await startNatsServer({ version: newestV1Version, ...options }), (each) => each.stop());
    ({ account } = options);
    tool.select(server.url);
  }

  async function restart(whileStopped?: () => void): Promise<void> {
    await server.end();
    whileStopped?.();
    server = cleanUp(await server.restart(), (each) => each.stop());
  }

  const sealing = /"sealed":true/;
  const deletion = /STREAM\.DELETE\.ORDERS \S+ 0\r/;

  /** Selects a link to the server. The returned function runs `act` once, while the link holds the first matching request. */
  async function selectLink(): Promise<ActBefore> {
    let pending: Parameters<ActBefore> | undefined;
    const hold = (bytes: Buffer) => {
      if (!pending?.[0].test(bytes.toString('latin1'))) return undefined;
      const [, act] = pending;
      pending = undefined;
      return act(relay);
    };
    const relay: Relay = cleanUp(await startRelay({ target: new URL(server.url).host, hold }), (each) => each.cut());
    tool.select(relay.url);
    return (...args) => void (pending = args);
  }

  /** Kills a command before it deletes the empty stream. */
  async function killBeforeDeletion(actBefore: ActBefore, command: string): Promise<void> {
    const killed = tool.start(command, '--stream', 'ORDERS', '--yes');
    actBefore(deletion, () => new Promise(() => killed.child.kill('SIGKILL')));
    assert.equal((await killed.ended).code, null);
  }

  const damage = (file: string, stream = 'ORDERS') =>
    writeFileSync(join(streamFolderOf(server.storeDirectory, stream, account), file), 'wrong');
  const skip = (stream = 'ORDERS') => restart(() => damage('meta.sum', stream));

  /** Backs up 20 messages of ORDERS, and publishes 30 more. The consumer `billing` acknowledges 5 before the backup, and 3 after it. */
  async function backUpAndContinue(config: object = {}, changes: object = {}): Promise<void> {
    await createNumberedStream(server.url, 'ORDERS', 0, config);
    await createConsumer(server.url, 'ORDERS', 'billing');
    await publishNumbered(server.url, 'ORDERS', 20);
    await consume(server.url, 'ORDERS', 'billing', 5);
    await run(0, 'backup');
    await update(changes);
    await publishNumbered(server.url, 'ORDERS', 30);
    await consume(server.url, 'ORDERS', 'billing', 3);
  }

  for (const version of natsServerVersions)
    for (const retention of ['limits', 'workqueue'])
      it(`keeps the messages and positions of a ${retention} stream on nats-server ${version} @versions${
        version === newestV1Version && retention === 'limits' ? ' @quick' : ''
      }`, async () => {
        await start({ version });
        await backUpAndContinue({ retention });
        await skip();

        const output = await run(3, 'restore', '--yes');

        assert.match(output, /ORDERS has the \d+ messages up to sequence 50 that the server had skipped/);
        await assert.rejects(publishNumbered(server.url, 'ORDERS', 1));
        const opened = await tool.runInShell(`${findPrintedCommand(output)} --yes`);
        assert.match(opened, /It keeps its position[^]*Updated the configuration of 1 stream/);
        assert.doesNotMatch(opened, /--consumer billing/);
        await publishNumbered(server.url, 'ORDERS', 1);
        assert.deepEqual(await consume(server.url, 'ORDERS', 'billing', 43), range(9, 51));
      });

  it('keeps the files if a repair reaches an unnamed server at another address', async () => {
    await start();
    await backUpAndContinue();
    await skip();
    await selectLink();
    assert.match(await run(3, 'repair', '--yes'), /that the server had skipped/);
    assert.equal((await readInfo()).state.messages, 50);
  });

  for (const version of [newestV1Version, newestVersion])
    it(`keeps the files if a restore reaches an unnamed nats-server ${version} at another address @versions${
      version === newestV1Version ? ' @quick' : ''
    }`, async () => {
      await start({ version });
      // A V2 upload is probed only if another stream identifies the server.
      if (version === newestVersion) await createNumberedStream(server.url, 'OTHER', 1);
      await backUpAndContinue();
      await skip();
      await selectLink();
      assert.match(await run(3, 'restore', '--stream', 'ORDERS', '--yes'), /that the server had skipped/);
      assert.equal((await readInfo()).state.messages, 50);
    });

  it('is reported by every command until it is open', async () => {
    await start();
    await backUpAndContinue();
    await createNumberedStream(server.url, 'EVENTS', 1);
    await skip();
    const first = await run(3, 'repair', '--stream', 'ORDERS', '--yes');
    assert.equal(first.match(/--existing update/g)?.length, 1);

    for (const args of [
      ['repair', '--yes'],
      ['backup'],
      ...['fail', 'skip', 'merge'].map((mode) => ['restore', '--stream', 'ORDERS', '--existing', mode, '--yes']),
    ])
      assert.match(await run(3, ...args), /the server had skipped[^]*--existing update/, args.join(' '));
    assert.match(await run(8, 'assess'), /the server had skipped[^]*--existing update/);

    await tool.runInShell(`${findPrintedCommand(first)} --yes`);
    await run(0, 'repair', '--yes');
    await run(0, 'backup');
    assert.equal((await readInfo()).state.messages, 50);
  });

  for (const isRecorded of [false, true])
    it(`reports no loss once a work queue is open and drained${isRecorded ? ', although a backup has missed it' : ''}`, async () => {
      await start();
      await backUpAndContinue({ retention: 'workqueue' });
      // The files then have no message of the backup.
      await consume(server.url, 'ORDERS', 'billing', 22);
      await skip();
      if (isRecorded) await run(1, 'backup');
      await tool.runInShell(`${findPrintedCommand(await run(3, 'repair', '--yes'))} --yes`);
      await consume(server.url, 'ORDERS', 'billing', 20);

      assert.doesNotMatch((await run(0, 'backup')) + (await run(0, 'status')), /lost/);
    });

  it('keeps the loss of an earlier queue open if it loads the files of its successor', async () => {
    await start();
    await backUpAndContinue({ retention: 'workqueue' });
    await withClient(server.url, (_, jsm) => jsm.streams.delete('ORDERS'));
    await run(1, 'backup');
    await createNumberedStream(server.url, 'ORDERS', 60, { retention: 'workqueue' });
    await createConsumer(server.url, 'ORDERS', 'billing');
    await consume(server.url, 'ORDERS', 'billing', 30);
    await skip();
    await tool.runInShell(`${findPrintedCommand(await run(3, 'repair', '--yes'))} --yes`);
    await tool.runUnchecked('backup');

    assert.match(await run(7, 'status'), /lost data/);
  });

  it("counts and confirms the messages that the backup's limit would delete", async () => {
    await start();
    await backUpAndContinue({ max_msgs: 25 }, { max_msgs: 100 });
    await skip();
    const command = `${findPrintedCommand(await run(3, 'restore', '--yes'))} --yes`;

    await assert.rejects(tool.runInShell(command), ({ stdout, stderr }: Record<'stdout' | 'stderr', string>) =>
      /25 messages[^]*--confirm ORDERS/.test(stdout + stderr),
    );
    assert.equal((await readInfo()).state.messages, 50);
    await tool.runInShell(`${command} --confirm ORDERS`);
    assert.equal((await readInfo()).state.messages, 25);
  });

  it('opens an interest stream only after a restart has loaded its newer consumers', async () => {
    await start();
    await backUpAndContinue({ retention: 'interest' });
    await createConsumer(server.url, 'ORDERS', 'audit');
    await skip();
    const output = await run(3, 'restore', '--yes');
    assert.match(output, /Restart the server first/);
    const command = `${findPrintedCommand(output)} --yes --confirm ORDERS`;

    const refusal = await run(3, 'restore', '--existing', 'update');
    assert.equal(refusal.match(/cannot get interest retention yet/g)?.length, 1, refusal);
    await restart();
    await tool.runInShell(command);
    for (const name of ['billing', 'audit'])
      assert.deepEqual(await consume(server.url, 'ORDERS', name, 42), range(9, 50));
  });

  it('merges the backup into files that end before it', async () => {
    await start();
    await createNumberedStream(server.url, 'ORDERS', 10);
    const folder = streamFolderOf(server.storeDirectory, 'ORDERS');
    await restart(() => cpSync(folder, tool.folder('older'), { recursive: true }));
    await publishNumbered(server.url, 'ORDERS', 10);
    await run(0, 'backup');
    await restart(() => {
      rmSync(folder, { recursive: true });
      cpSync(tool.folder('older'), folder, { recursive: true });
      damage('meta.sum');
    });

    for (const line of new Set(listPrintedCommands(await run(3, 'restore', '--yes'))))
      await tool.runInShell(`${line} --yes --confirm ORDERS`);

    assert.equal((await readInfo()).state.messages, 20);
  });

  it('saves the messages of a mirror before it becomes a mirror again', async () => {
    await start();
    await createNumberedStream(server.url, 'ORDERS', 20);
    await withClient(server.url, (nc) =>
      requestApi(nc, 'STREAM.CREATE.COPY', { name: 'COPY', mirror: { name: 'ORDERS' } }),
    );
    await eventually(async () => assert.equal((await readInfo('COPY')).state.messages, 20));
    await run(0, 'backup');
    await skip('COPY');

    const command = findPrintedCommand(await run(3, 'restore', '--stream', 'COPY', '--yes'));

    assert.match(await tool.runInShell(`${command} --yes --confirm COPY`), /safety backup|backed up to/);
    assert.equal((await readInfo('COPY')).config.mirror?.name, 'ORDERS');
  });

  it(`keeps a sourcing stream from copying the loaded files again on nats-server ${newestVersion}`, async () => {
    await start({ version: newestVersion });
    await backUpAndContinue();
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'COPY', sources: [{ name: 'ORDERS' }] }));
    await eventually(async () => assert.equal((await readInfo('COPY')).state.messages, 50));
    await skip();

    await tool.runInShell(`${findPrintedCommand(await run(3, 'restore', '--stream', 'ORDERS', '--yes'))} --yes`);

    await withClient(server.url, (nc) => nc.jetstream().publish('ORDERS.last'));
    const readLast = () =>
      withClient(server.url, (_, jsm) => jsm.streams.getMessage('COPY', { last_by_subj: 'ORDERS.last' }));
    assert.equal((await eventually(readLast)).seq, 51);
  });

  it('keeps files above max_bytes if the account requires that limit', async () => {
    const config =
      'accounts { APP: { jetstream: { max_bytes_required: true }, users: [{ user: app, password: secret }] } }\nno_auth_user: app';
    await start({ config, account: 'APP' });
    await backUpAndContinue({ max_bytes: 1200 }, { max_bytes: 100_000 });
    await skip();

    await run(3, 'restore', '--yes');

    assert.equal((await readInfo()).state.messages, 50);
  });

  it('uploads nothing if the server cannot open the files', async () => {
    await start();
    await backUpAndContinue();
    // A server without encryption cannot load a stream that has a key file.
    await restart(() => damage('meta.key'));

    assert.match(await run(1, 'restore', '--yes'), /the server cannot open its folder/);

    await restart(() => rmSync(join(streamFolderOf(server.storeDirectory, 'ORDERS'), 'meta.key')));
    assert.equal((await readInfo()).state.messages, 50);
  });

  it('names the folder to move if its empty key file crashes an encrypted server', async () => {
    await start({ version: newestVersion, encryption: { key: 'the key of the store', cipher: 'aes' } });
    await backUpAndContinue();
    const folder = streamFolderOf(server.storeDirectory, 'ORDERS');
    await restart(() => writeFileSync(join(folder, 'meta.key'), ''));

    const output = await run(1, 'restore', '--yes');

    assert.match(
      output,
      /empty meta\.key in the folder jetstream\/<account>\/streams\/ORDERS\. In that case, move that folder/,
    );
    assert.doesNotMatch(output, /onnect again/);
    await restart(() => rmSync(folder, { recursive: true }));
    await run(0, 'restore', '--yes');
  });

  describe('on a rebuilt server at the same address', () => {
    async function rebuild(options: Partial<NatsServerOptions> = {}): Promise<ActBefore> {
      const { version = newestV1Version } = options;
      await start({ version });
      const actBefore = await selectLink();
      await backUpAndContinue();
      await server.stop();
      server = cleanUp(await startNatsServer({ version, port: server.port, ...options }), (each) => each.stop());
      return actBefore;
    }

    it('restores it without a warning', async () => {
      await rebuild();
      assert.doesNotMatch(await run(0, 'restore', '--yes'), /data directory|skipped/);
      assert.equal((await readInfo()).state.messages, 20);
    });

    it('restores it for a user who may not delete it, and states what that can cost', async () => {
      const publish = [
        '$JS.API.INFO',
        '$JS.API.STREAM.INFO.ORDERS',
        '$JS.API.STREAM.RESTORE.ORDERS',
        '$JS.SNAPSHOT.RESTORE.ORDERS.>',
        '$JS.API.CONSUMER.LIST.ORDERS',
        '$JS.API.STREAM.CREATE.ORDERS',
      ];
      const user = `{ user: app, password: secret, permissions: { publish: ${JSON.stringify(publish)} } }`;
      await rebuild({ config: `authorization { users: [${user}] }\nno_auth_user: app` });

      assert.match(
        await run(0, 'restore', '--yes'),
        /If the server skipped .* at startup, the restore can delete its files/,
      );

      assert.equal((await readInfo()).state.messages, 20);
    });

    for (const version of natsServerVersions)
      it(`lets no application store a message in the empty stream that it deletes on nats-server ${version} @versions${
        version === newestV1Version ? ' @quick' : ''
      }`, async () => {
        const actBefore = await rebuild({ version });
        let reply = 'not sent';
        actBefore(deletion, async () => {
          await update({ subjects: ['ORDERS.*'] });
          reply = await publishNumbered(server.url, 'ORDERS', 1).then(() => 'acknowledged', String);
        });

        await run(0, 'restore', '--yes');

        assert.match(reply, /sealed/);
        assert.equal((await readInfo()).state.messages, 20);
      });

    for (const version of [newestV1Version, newestVersion])
      it(`keeps the messages of an application that has updated the empty stream first on nats-server ${version}`, async () => {
        const actBefore = await rebuild({ version });
        actBefore(sealing, async () => {
          await update({ subjects: ['ORDERS.*'] });
          await publishNumbered(server.url, 'ORDERS', 3);
        });

        const output = await run(3, 'restore', '--yes');

        assert.match(output, /3 messages that an application published/);
        const replaced = await tool.runInShell(`${findPrintedCommand(output)} --yes --confirm ORDERS`);
        const [, safetyBackup = ''] = /was backed up to (\S+)/.exec(replaced) ?? [];
        await run(0, 'restore', safetyBackup, '--existing', 'merge', '--yes', '--confirm', 'ORDERS');
        await publishNumbered(server.url, 'ORDERS', 1);
        assert.equal((await readInfo()).state.messages, 24);
      });

    it('leaves the empty stream to an application that has given it a permanent setting', async () => {
      const actBefore = await rebuild();
      actBefore(sealing, () => update({ subjects: ['ORDERS.*'], deny_delete: true }));

      assert.match(await run(1, 'restore', '--yes'), /already/);

      await publishNumbered(server.url, 'ORDERS', 1);
    });

    for (const command of ['restore', 'repair'])
      it(`lets a repeated ${command} remove the empty stream that a killed one has left`, async () => {
        await killBeforeDeletion(await rebuild(), command);
        assert.equal((await readInfo()).state.messages, 0);

        tool.select(server.url);
        await run(0, command, '--yes');

        const { config, state } = await readInfo();
        assert.deepEqual([config.subjects, state.messages], [['ORDERS.*'], 20]);
      });
  });

  describe(`with a sourcing work queue that has finished its jobs on nats-server ${newestVersion}`, () => {
    let actBefore: ActBefore;
    const awaitAttached = (held?: Relay) =>
      eventually(async () => {
        // The queue retries after 12 seconds, for which the tool must keep its connection.
        held?.sendToClients('PONG\r\n');
        const { sources } = await readInfo('JOBS');
        assert.ok(sources![0]!.active >= 0);
      });

    beforeEach(async () => {
      await start({ version: newestVersion });
      actBefore = await selectLink();
      await backUpAndContinue();
      const jobs = { name: 'JOBS', retention: 'workqueue', sources: [{ name: 'ORDERS' }] };
      await withClient(server.url, (nc) => requestApi(nc, 'STREAM.CREATE.JOBS', jobs));
      await createConsumer(server.url, 'JOBS', 'worker');
      await consume(server.url, 'JOBS', 'worker', 50);
      await withClient(server.url, (_, jsm) => jsm.streams.delete('ORDERS'));
      await restart();
    });

    async function assertNoJobRepeats(): Promise<void> {
      await run(0, 'restore', '--stream', 'ORDERS', '--yes');
      await withClient(server.url, (nc) => nc.jetstream().publish('ORDERS.last'));
      // The queue would otherwise wait for its next retry.
      await restart();
      const readLast = () =>
        withClient(server.url, (_, jsm) => jsm.streams.getMessage('JOBS', { last_by_subj: 'ORDERS.last' }));
      assert.equal((await eventually(readLast)).seq, 51);
    }

    it('repeats no job if the queue attaches to the empty stream', async () => {
      actBefore(deletion, awaitAttached);
      await assertNoJobRepeats();
    });

    it('repeats no job if the queue has attached to the empty stream of a killed restore', async () => {
      await killBeforeDeletion(actBefore, 'restore');
      await restart();
      await awaitAttached();
      await assertNoJobRepeats();
    });

    it('leaves the queue unchanged if the upload fails', async () => {
      const { config } = await readInfo('JOBS');
      actBefore(/STREAM\.RESTORE\.ORDERS \S+ \d{3}/, () =>
        createNumberedStream(server.url, 'OTHER', 0, { subjects: ['ORDERS.*'] }),
      );

      await run(1, 'restore', '--stream', 'ORDERS', '--yes');

      assert.deepEqual((await readInfo('JOBS')).config, config);
    });
  });
});
