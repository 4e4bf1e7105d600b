import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { exitCodes } from '../../../../src/engine';
import { readSafetyBackups, useApplicationTool } from '../../../support/application/useApplicationTool';
import { readPayloads, deleteFence } from '../../../support/engine/replaceRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { newestV1Version } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const replace = ['--existing', 'replace'];
const finish = ['--resolve', 'finish'];
const rollBack = ['--resolve', 'roll-back'];
const beforeDeletion = 'STREAM.DELETE.ORDERS';
const afterDeletion = 'stream_delete_response","success"';

describe('an unfinished replace', () => {
  const tool = useApplicationTool();
  const location = () => ['--name', 'test', '--directory', tool.folder('sets')];
  const restore = (exitCode: number, url: string, ...args: string[]) =>
    tool.run(exitCode, ...tool.restoreArguments(url, ...args));
  const assertNoRecords = () => assert.deepEqual(readdirSync(join(tool.folder('sets'), '.operations')), []);
  const publish = (url: string, text: string) =>
    withClient(url, async (nc) => (await nc.jetstream().publish('orders', Buffer.from(text))).seq);

  async function create(url: string, text: string): Promise<void> {
    await deleteFence(url, 'ORDERS');
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    await publish(url, text);
  }

  /** Runs a restore, and calls `act` before the first traffic that contains `marker` is forwarded. By default, it kills the tool. */
  async function interrupt(url: string, args: string[], marker: string, act?: () => Promise<void>): Promise<void> {
    let isReached = false;
    const hold = (bytes: Buffer) => {
      if (isReached || !bytes.includes(marker)) return undefined;
      isReached = true;
      return act?.() ?? new Promise(() => run.child.kill('SIGKILL'));
    };
    const relay = await startRelay({ target: new URL(url).host, hold });
    const run = tool.start(...tool.restoreArguments(relay.url, ...args));
    const { out, log } = await run.ended.finally(() => relay.cut());
    assert.ok(isReached, out + log);
  }

  const withKilledReplace = (marker: string, test: (url: string) => Promise<void>, flags: string[] = []) =>
    withNatsServer({ version: newestV1Version }, async ({ url }) => {
      await create(url, 'old');
      await tool.backUp(url);
      await publish(url, 'new');
      await interrupt(url, [...replace, ...flags], marker);
      await test(url);
    });

  it('continues after the sequences of the deleted stream', () =>
    withKilledReplace(afterDeletion, async (url) => {
      assert.match((await restore(2, url, ...finish, '--next-sequence', '2')).log, /has reached 2/);
      const { out } = await restore(0, url, ...finish);
      assert.equal(await publish(url, 'next'), 3);
      assert.equal(out.match(/New messages continue at sequence 3/g)?.length, 1, out);
    }));

  it('warns in the plan and the result if it reuses the sequences of the deleted stream', () =>
    withKilledReplace(afterDeletion, async (url) => {
      const { out } = await restore(0, url, ...finish, '--next-sequence', 'backup');
      assert.equal(out.match(/uses sequence 2 again/g)?.length, 2, out);
    }));

  it('keeps the sequences of the backup if the replace was to keep them', () =>
    withKilledReplace(
      afterDeletion,
      async (url) => {
        await restore(0, url, ...finish);
        assert.equal(await publish(url, 'next'), 2);
      },
      ['--next-sequence', 'backup'],
    ));

  const attempts = {
    'failed because the application recreated the stream': (url: string) =>
      interrupt(url, rollBack, afterDeletion, () => create(url, 'second interim')),
    'was killed during its pause': (url: string) => interrupt(url, rollBack, beforeDeletion),
    'was killed after its deletion': (url: string) => interrupt(url, rollBack, afterDeletion),
  };
  for (const [name, attempt] of Object.entries(attempts)) {
    it(`closes the record of a rollback that ${name}`, () =>
      withKilledReplace(afterDeletion, async (url) => {
        await create(url, 'interim');
        await attempt(url);
        const { out } = await restore(0, url, ...rollBack);
        assert.deepEqual(await readPayloads(url, 'ORDERS'), ['old', 'new']);
        assertNoRecords();
        const savedIn = /An earlier attempt .* backup is (.*)/.exec(out)?.[1] ?? assert.fail(out);
        assert.deepEqual(await readSafetyBackups([{ replaced: { savedIn } }]), ['interim']);
      }));
  }

  it('is rolled back to the newer safety backup if a killed resolution deleted the original stream', () =>
    withKilledReplace(beforeDeletion, async (url) => {
      await deleteFence(url, 'ORDERS');
      await withClient(url, (_, jsm) => jsm.streams.update('ORDERS', { subjects: ['orders'] }));
      await publish(url, 'newest');
      await interrupt(url, finish, afterDeletion);
      await restore(0, url, ...rollBack);
      assert.deepEqual(await readPayloads(url, 'ORDERS'), ['old', 'new', 'newest']);
      assertNoRecords();
    }));

  for (const command of ['assess', 'status']) {
    it(`is reported by ${command} with a command that ends its pause`, () =>
      withKilledReplace(beforeDeletion, async (url) => {
        const { out } = await (command === 'assess'
          ? tool.run(exitCodes.degraded, command, '--server', url, ...location())
          : tool.run(exitCodes.incomplete, command, ...location()));
        const words = /jetstream-backup (restore --resolve roll-back .*)/
          .exec(out)?.[1]
          ?.replace('<CONNECTION OPTIONS>', `--server ${url}`);
        await tool.run(0, ...(words ?? assert.fail(out)).replaceAll("'", '').split(' '), '--yes');
        assert.equal(await publish(url, 'next'), 3);
      }));
  }
});
