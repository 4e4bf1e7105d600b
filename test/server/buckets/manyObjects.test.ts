import assert from 'node:assert/strict';
import type { EntryRestoreResult } from '../../../src/engine';
import { limitAccount } from '../../support/application/useWaveSite';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { startRelay, type RelayOptions } from '../../support/servers/network/relay';
import { useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('a restore of many objects', () => {
  const { run, runWithJson, start } = useTool();
  const link = useFlakyLink(newestVersion);
  const cleanUp = useCleanUp();
  const names = Array.from({ length: 60 }, (_, index) => `object-${index}`);
  let url: string;
  let size: number;
  const valueOf = (name: string, version: string) => Buffer.alloc(size, `${version} ${name}`);
  const target = (server = url) => ['--server', server, '--name', 'prod', '--stream', 'OBJ_FILES'];
  const restore = (server?: string) => ['restore', '--key', '*', '--yes', ...target(server)];
  const putAll = (version: string, options = {}) =>
    withClient(url, async (nc) => {
      const store = await nc.jetstream().views.os('FILES', options);
      for (const name of names) await store.putBlob({ name }, valueOf(name, version));
    });
  /** Returns the versions that the objects have. Fails if one is unreadable or has neither. */
  const readVersions = () =>
    withClient(url, async (nc) => {
      const store = await nc.jetstream().views.os('FILES');
      const found = new Set<string>();
      for (const name of names) {
        const value = (await store.getBlob(name)) ?? assert.fail(name);
        found.add(['saved', 'newer'].find((version) => valueOf(name, version).equals(value)) ?? assert.fail(name));
      }
      return [...found].sort();
    });
  const connect = async (options: Omit<RelayOptions, 'target'>) =>
    cleanUp(await startRelay({ target: new URL(url).host, ...options }), (each) => each.cut());

  async function overwriteAfterBackup(server: { url: string }, bytes: number, options = {}): Promise<void> {
    ({ url } = server);
    size = bytes;
    await putAll('saved', options);
    await run(0, 'backup', ...target());
    await putAll('newer');
  }

  it('can be undone with the values that it has saved', async () => {
    await overwriteAfterBackup(await link.startServer(), 4000);
    const { result } = await runWithJson<EntryRestoreResult>(0, ...restore());
    assert.deepEqual(await readVersions(), ['saved']);
    await run(0, ...restore(), result.savedIn!);
    assert.deepEqual(await readVersions(), ['newer']);
  });

  it('fits into a small max_pending on a slow link', async () => {
    await overwriteAfterBackup(await link.startServer('max_pending: 2MB'), 200_000);
    await run(0, ...restore((await connect({ bytesPerSecond: 8e6 })).url));
    assert.deepEqual(await readVersions(), ['saved']);
  });

  it('has no more in flight than a slow link carries before the requests time out', async () => {
    await overwriteAfterBackup(await link.startServer(), 30_000);
    let inFlight = 0;
    let peak = 0;
    const count = (bytes: Buffer, pattern: RegExp) => bytes.toString('latin1').match(pattern)?.length ?? 0;
    const relay = await connect({
      late: (bytes) => {
        inFlight += count(bytes, /PUB \$O\.FILES\.C\./g) - count(bytes, /PUB \$O\.FILES\.M\./g);
        peak = Math.max(peak, inFlight);
        return 0;
      },
    });
    await run(0, ...restore(relay.url));
    assert.ok(peak > 1 && peak * size < 400_000, `${peak} objects`);
  });

  it('needs no room for more than one object in a nearly full bucket', async () => {
    await overwriteAfterBackup(await link.startServer(), 20_000, { max_bytes: (names.length + 3) * 20_600 });
    await run(0, ...restore());
    assert.deepEqual(await readVersions(), ['saved']);
  });

  it('needs no room for more than one object in a nearly full account', async () => {
    await overwriteAfterBackup(
      await link.startServer(limitAccount(`max_file: ${(names.length + 3) * 20_600}`)),
      20_000,
    );
    await run(0, ...restore());
    assert.deepEqual(await readVersions(), ['saved']);
  });

  it('needs no more than two connections', async () => {
    await overwriteAfterBackup(await link.startServer('max_connections: 2'), 4000);
    await run(0, ...restore());
    assert.deepEqual(await readVersions(), ['saved']);
  });

  it('works through a leaf node', async () => {
    const { hub, leaf } = cleanUp(await startHubAndLeaf(newestVersion, newestVersion), (each) => each.stop());
    await overwriteAfterBackup(hub, 20_000);
    await withClient(url, (_, jsm) => jsm.streams.update('OBJ_FILES', { max_msg_size: 200_000 }));
    await run(0, ...restore(leaf.url), '--js-domain', 'hub');
    assert.deepEqual(await readVersions(), ['saved']);
  });

  for (const fault of ['kill', 'reset'])
    it(`leaves every object whole after a ${fault}, and completes when it is repeated`, async () => {
      await overwriteAfterBackup(await link.startServer(), 20_000);
      let interrupt = () => {};
      const relay = await connect({
        bytesPerSecond: 2e6,
        late: (bytes) => (bytes.includes('PUB $O.FILES.M.') && interrupt(), 0),
      });
      const { child, ended } = start(...restore(relay.url));
      let isInterrupted = false;
      interrupt = () => {
        if (isInterrupted) return;
        isInterrupted = true;
        setImmediate(() => (fault === 'kill' ? child.kill('SIGKILL') : relay.dropConnections()));
      };
      const { code } = await ended;
      assert.ok(isInterrupted);
      const versions = await readVersions();
      if (code === 0) assert.deepEqual(versions, ['saved']);
      await run(0, ...restore());
      assert.deepEqual(await readVersions(), ['saved']);
    });
});
