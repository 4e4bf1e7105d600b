import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { findPrintedCommand, useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { eventually } from '../../../support/eventually';
import { startNatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import {
  consume,
  createConsumer,
  createNumberedStream,
  publishNumbered,
} from '../../../support/streams/consumerClients';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const version = natsServerVersions.at(-1) ?? '';

describe(`a stream that --existing skip finds on nats-server ${version}`, () => {
  const cleanUp = useCleanUp();
  const tool = useConfigurationTool();
  let origin: string;
  let standby: string;
  const start = async () => cleanUp(await startNatsServer({ version }), (each) => each.stop()).url;
  const restore = async (exitCode: number, url: string, ...args: string[]) =>
    (await tool.run(exitCode, 'restore', '--server', url, '--name', 'test', '--directory', 'backups', '--yes', ...args))
      .out;
  const skip = (exitCode: number, url = standby) => restore(exitCode, url, '--existing', 'skip');
  const forgetRestores = () => rmSync(tool.folder('backups', 'test', '.catalog', 'history'), { recursive: true });
  const countMessages = async (url: string) =>
    (await withClient(url, (_, jsm) => jsm.streams.info('ORDERS'))).state.messages;

  /** Returns the folder of the new set. */
  async function backUp(): Promise<string> {
    const { out } = await tool.run(
      0,
      'backup',
      '--server',
      origin,
      '--name',
      'test',
      '--directory',
      'backups',
      '--json',
    );
    return (JSON.parse(out) as { result: { directory: string } }).result.directory;
  }

  beforeEach(async () => {
    origin = await start();
    standby = await start();
  });

  it('is a difference if it ends before its backup, unless a finished restore is recorded', async () => {
    await createNumberedStream(origin, 'ORDERS', 10);
    const older = await backUp();
    await publishNumbered(origin, 'ORDERS', 10);
    await backUp();
    await restore(0, standby, older);
    assert.match(await skip(0), /lacks 10 of the 20 messages/);

    forgetRestores();

    await tool.runInShell(`${findPrintedCommand(await skip(3))} --yes --confirm ORDERS`);
    assert.equal(await countMessages(standby), 20);
  });

  it('is a difference if it ends before the result of the recorded restore', async () => {
    await createNumberedStream(origin, 'ORDERS', 10);
    const older = await backUp();
    await publishNumbered(origin, 'ORDERS', 10);
    await backUp();
    await restore(0, standby);
    await deleteStream(standby, 'ORDERS');
    cpSync(older, tool.folder('elsewhere'), { recursive: true });
    await tool.run(0, 'restore', 'elsewhere', '--server', standby, '--name', 'other', '--yes');

    await skip(3);
  });

  it('is no difference in a nightly job whose backups have grown since the first restore', async () => {
    await createNumberedStream(origin, 'ORDERS', 10);
    await backUp();
    await skip(0);
    forgetRestores();
    await publishNumbered(origin, 'ORDERS', 10);
    await backUp();

    assert.match(await skip(0), /lacks 10 of the 20 messages/);
  });

  it('is no difference if its messages have been consumed or have expired', async () => {
    await createNumberedStream(origin, 'JOBS', 10, { retention: 'workqueue' });
    await createConsumer(origin, 'JOBS', 'worker');
    await createNumberedStream(origin, 'ORDERS', 10);
    await backUp();
    await restore(0, standby);
    forgetRestores();
    for (const url of [origin, standby]) {
      await consume(url, 'JOBS', 'worker', 10);
      await withClient(url, (_, jsm) => jsm.streams.update('ORDERS', { max_age: 100e6, duplicate_window: 100e6 }));
      await eventually(async () => assert.equal(await countMessages(url), 0));

      await skip(0, url);
    }
  });

  it("is no difference if it is another application's queue that has finished fewer jobs", async () => {
    await createNumberedStream(origin, 'JOBS', 10, { retention: 'workqueue' });
    await backUp();
    await createNumberedStream(standby, 'JOBS', 3, { retention: 'workqueue' });
    await createConsumer(standby, 'JOBS', 'worker');
    await consume(standby, 'JOBS', 'worker', 3);

    await skip(0);
  });
});
