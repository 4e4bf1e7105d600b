import assert from 'node:assert/strict';
import type { NatsError } from 'nats';
import { useTool } from '../../../support/engine/useTool';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';
import {
  countsArchive,
  mebibyte,
  messagesPerMebibyte,
  useSmallStore,
  smallStoreVersions,
} from '../../../support/engine/useSmallStore';

for (const version of smallStoreVersions.filter(countsArchive)) {
  describe(`a temporary max_bytes that the tool does not set back on nats-server ${version}`, () => {
    const store = useSmallStore(version);
    const tool = useTool();
    let relay: Relay;
    let source: string;
    /** Called when the tool sends the update that follows its upload. The update waits for the result. */
    let onReset: (() => Promise<unknown>) | undefined;
    afterEach(() => relay.cut());

    const buildArguments = (...args: string[]) => [
      'restore',
      ...args,
      '--server',
      relay.url,
      '--name',
      'test',
      '--safety-directory',
      store.folder('safe'),
      '--yes',
    ];
    const resolve = (exitCode: number, ...args: string[]) =>
      tool.run(exitCode, ...buildArguments('--resolve', ...args));

    async function prepare(limits = ''): Promise<void> {
      await store.start({ limits });
      await store.create(12, 5);
      source = await store.backUp();
      const hold = (bytes: Buffer) =>
        relay.sent > 5 * mebibyte && bytes.includes('STREAM.UPDATE.ORDERS') ? onReset?.() : undefined;
      relay = await startRelay({ target: new URL(store.url()).host, hold });
    }

    async function killBeforeReset(...args: string[]): Promise<void> {
      const { child, ended } = tool.start(...buildArguments(source, ...args));
      onReset = () => new Promise(() => child.kill('SIGKILL'));
      const { out, log } = await ended;
      onReset = undefined;
      assert.equal(child.signalCode, 'SIGKILL', out + log);
      assert.notEqual((await store.read()).config.max_bytes, 12 * mebibyte);
    }

    async function killRestore(limits = ''): Promise<void> {
      await prepare(limits);
      await deleteStream(store.url(), 'ORDERS');
      await killBeforeReset();
    }

    it('is reported by the next plan after a kill, and set back without touching later changes', async () => {
      await killRestore();
      await store.publish(1);
      await withClient(store.url(), (_, jsm) => jsm.streams.update('ORDERS', { description: 'later' }));
      const next = await tool.run(3, ...buildArguments(source, '--existing', 'skip', '--dry-run'));
      assert.match(next.out, /restore of stream ORDERS .* did not finish.* max_bytes -1 instead of 12582912/);
      assert.match((await resolve(0, 'finish')).out, /set max_bytes of ORDERS to 12582912/);
      await store.assertHolds(12, 6);
      assert.equal((await store.read()).config.description, 'later');
    });

    it('is reported in the notice of its replace', async () => {
      await prepare();
      await killBeforeReset('--existing', 'replace', '--confirm', 'ORDERS');
      assert.match((await resolve(0, 'finish', '--dry-run')).out, /replacement .* max_bytes -1 instead of 12582912/);
    });

    it('is reported by a backup until the user sets it back', async () => {
      await killRestore();
      const backUp = () =>
        tool.run(0, 'backup', '--server', store.url(), '--name', 'test', '--directory', store.folder('safe'));
      assert.match((await backUp()).out, /restore of stream ORDERS .* has max_bytes -1 instead of 12582912/);
      await withClient(store.url(), (_, jsm) => jsm.streams.update('ORDERS', { max_bytes: 12 * mebibyte }));
      assert.doesNotMatch((await backUp()).out, /max_bytes/);
    });

    it('is set back only with a confirmation if that removes messages', async () => {
      await killRestore();
      await store.publish(8);
      assert.match((await resolve(2, 'finish')).log, /add --confirm ORDERS/);
      assert.equal((await store.read()).state.messages, 13 * messagesPerMebibyte);
      await resolve(0, 'finish', '--confirm', 'ORDERS');
      assert.equal((await store.read()).config.max_bytes, 12 * mebibyte);
    });

    it('keeps a value that the user has set since the kill', async () => {
      await killRestore();
      await withClient(store.url(), (_, jsm) => jsm.streams.update('ORDERS', { max_bytes: 14 * mebibyte }));
      await resolve(0, 'finish');
      await store.assertHolds(14, 5);
    });

    it('needs only its record removed if the stream does not exist', async () => {
      await killRestore();
      await deleteStream(store.url(), 'ORDERS');
      assert.match((await resolve(0, 'finish')).out, /does not exist. Restore it again/);
      assert.deepEqual(await store.listOperations(), []);
    });

    it('is no longer reported once the stream has been restored again', async () => {
      await killRestore();
      await deleteStream(store.url(), 'ORDERS');
      await tool.run(0, ...buildArguments(source));
      await store.assertHolds(12, 5);
    });

    it('is still set back after a merge, which keeps the live configuration', async () => {
      await killRestore();
      await withClient(store.url(), (_, jsm) => jsm.streams.deleteMessage('ORDERS', 2));
      await tool.run(0, ...buildArguments(source, '--existing', 'merge', '--confirm', 'ORDERS'));
      await resolve(0, 'finish');
      await store.assertHolds(12, 5);
    });

    it('rejects publishers instead of removing restored messages if it was lowered', async () => {
      await killRestore('max_bytes_required: true');
      await assert.rejects(
        store.publish(1),
        (error: NatsError) => error.api_error?.description === 'maximum bytes exceeded',
      );
      await resolve(0, 'roll-back');
      await store.publish(1);
      await store.assertHolds(12, 6);
    });

    for (const [resolution, size] of [
      ['finish', 5],
      ['roll-back', 6],
    ] as const) {
      it(`is set back by resolving a killed replace with ${resolution}`, async () => {
        await prepare();
        await store.publish(1);
        await killBeforeReset('--existing', 'replace', '--confirm', 'ORDERS');
        assert.deepEqual(
          (await store.listOperations()).map(({ kind }) => kind),
          ['replace'],
        );
        await resolve(0, resolution, '--confirm', 'ORDERS');
        await store.assertHolds(12, size);
      });
    }

    it('keeps the stream and exits with 3 if another account has taken the storage', async () => {
      await prepare();
      await store.publish(1);
      onReset = () => store.reserveElsewhere(8);
      const { out } = await tool.run(3, ...buildArguments(source, '--existing', 'replace', '--confirm', 'ORDERS'));
      onReset = undefined;
      assert.match(out, /Set max_bytes to 12582912 in stream ORDERS.*10047/);
      assert.match(out, /^ {2}jetstream-backup restore --resolve finish --stream ORDERS /m);
      await resolve(1, 'finish');
      await store.reserveElsewhere(1);
      await resolve(0, 'finish');
      await store.assertHolds(12, 5);
    });
  });
}
