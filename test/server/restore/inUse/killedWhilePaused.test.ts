import assert from 'node:assert/strict';
import type { RestoreResult } from '../../../../src/engine';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { TestApplication } from '../../../support/application/testApplication';
import { readSafetyBackups, useApplicationTool } from '../../../support/application/useApplicationTool';
import { readPayloads, deleteFence } from '../../../support/engine/replaceRun';
import { numbered } from '../../../support/engine/useMergeSite';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { newestV1Version } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';
import { matrixUnless } from '../../../support/tiers';

const pause = /"name":"ORDERS".*_JETSTREAM_BACKUP_PAUSED_/;

/** The traffic that marks each step after the pause was requested. The tool is killed before it is forwarded. */
const steps = {
  'before the pause': pause,
  'directly after the pause': /stream_update_response/,
  'during the safety backup': /stream_snapshot_response/,
  'before the deletion': /STREAM\.DELETE\.ORDERS/,
  'directly after the deletion': /stream_delete_response/,
  // The server has received the archive's data, but not the empty message that ends it.
  'in the middle of the upload': /PUB \$JS\.SNAPSHOT\.RESTORE\.ORDERS\.\S+ \S+ 0\r\n/,
  'directly after the upload': /stream_create_response[^\n]*"name": ?"ORDERS"/,
};

// The server has no space for the archive next to the reservation, so the upload also lifts `max_bytes`.
const limits = { max_bytes: 16 * 1024 * 1024, max_msgs: 100_000 };
const server = { version: newestV1Version, maxFileStore: limits.max_bytes + 1024 };

describe('a replace or merge of a stream in use that is killed', () => {
  const tool = useApplicationTool();

  async function killRestore(url: string, existing: string, step: RegExp, test: (relayUrl: string) => Promise<void>) {
    let state: 'started' | 'paused' | 'killed' = 'started';
    const hold = (bytes: Buffer) => {
      if (state === 'started' && pause.test(bytes.toString())) state = 'paused';
      if (state !== 'paused' || !step.test(bytes.toString())) return undefined;
      state = 'killed';
      run.child.kill('SIGKILL');
      return new Promise(() => undefined);
    };
    const relay = await startRelay({ target: new URL(url).host, hold });
    const args = ['--stream', 'ORDERS', '--existing', existing];
    const run = tool.start(...tool.restoreArguments(relay.url, ...args));
    try {
      const { out, log } = await run.ended;
      assert.equal(state, 'killed', out + log);
      relay.dropConnections();
      await test(relay.url);
    } finally {
      await relay.cut();
    }
  }

  async function assertResolved(url: string) {
    const { config } = await withClient(url, (_, jsm) => jsm.streams.info('ORDERS'));
    assert.deepEqual(config, { ...config, ...limits, subjects: ['orders'] });
    assert.deepEqual(await findOperations(tool.folder('sets')), { operations: [], problems: [] });
  }

  for (const [index, [name, step]] of Object.entries(steps).entries()) {
    for (const resolution of ['roll-back', 'finish']) {
      // The full tier resolves each step in both ways: one for a replace, and the other for a merge.
      const isForReplace = (index % 2 === 0) === (resolution === 'finish');
      it(`${name} gets its subjects and limits back with --resolve ${resolution}${matrixUnless(isForReplace)}`, () =>
        withNatsServer(server, ({ url }) =>
          TestApplication.run(url, limits, async (app) => {
            await tool.backUp(url);
            await killRestore(url, 'replace', step, async (relayUrl) => {
              const { operations } = await findOperations(tool.folder('sets'));
              const { result } = await tool.runWithJson<{ operations: { restore?: RestoreResult }[] }>(
                0,
                ...tool.restoreArguments(relayUrl, '--resolve', resolution),
              );
              await assertResolved(url);
              await app.work(10);
              const streams = result.operations.flatMap(({ restore }) => restore?.streams ?? []);
              const recorded =
                resolution === 'finish' ? operations.map(({ original }) => ({ replaced: original })) : [];
              await app.assertComplete(await readSafetyBackups([...streams, ...recorded]));
            });
          }),
        ));

      it(`${name} loses neither part of a merge with --resolve ${resolution}${matrixUnless(!isForReplace)}`, () =>
        withNatsServer(server, ({ url }) =>
          TestApplication.run(url, limits, async (app) => {
            await tool.backUp(url);
            await withClient(url, (_, jsm) => jsm.streams.purge('ORDERS', { seq: 9 }));
            await killRestore(url, 'merge', step, async (relayUrl) => {
              await tool.run(0, ...tool.restoreArguments(relayUrl, '--resolve', resolution));
              await assertResolved(url);
              await app.work(10);
              await app.assertComplete(resolution === 'finish' ? [] : numbered('order ', 8));
            });
          }),
        ));
    }
  }

  it('finishes a merge with the messages of a stream that the application has created since', () =>
    withNatsServer(server, ({ url }) =>
      TestApplication.run(url, limits, async (app) => {
        await tool.backUp(url);
        await withClient(url, (_, jsm) => jsm.streams.purge('ORDERS', { seq: 9 }));
        await killRestore(url, 'merge', steps['directly after the deletion'], async (relayUrl) => {
          await deleteFence(url, 'ORDERS');
          await app.createStreams(limits);
          await app.ledgers.ORDERS.awaitWrites(10);
          await tool.run(0, ...tool.restoreArguments(relayUrl, '--resolve', 'finish'));
          await assertResolved(url);
          await app.finish();
          assert.deepEqual(
            await readPayloads(url, 'ORDERS'),
            numbered('order ', app.ledgers.ORDERS.acknowledged.length),
          );
        });
      }),
    ));
});
