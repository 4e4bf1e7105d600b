import assert from 'node:assert/strict';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import type { RunEvent } from '../../../../src/engine/progress';
import type { RestoreResult } from '../../../../src/engine/results/runResults';
import { inParallel } from '../../../../src/engine/util/async/inParallel';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../../support/engine/engineRun';
import { eachServer } from '../../../support/servers/eachServer';
import { withClient } from '../../../support/streams/sampleStreams';

const admin = { user: 'admin', pass: 'secret' };
const config = `authorization { users = [
  { user: admin, password: secret }
  { user: some, password: secret, permissions: { publish: { deny: ["$JS.API.STREAM.RESTORE.S07", "$JS.SNAPSHOT.RESTORE.S11.>"] } } }
] }`;

eachServer(
  'a restore of many streams',
  (server) => {
    const folder = useTempDir();
    const names = Array.from({ length: 40 }, (_, index) => `S${String(index).padStart(2, '0')}`);
    let set: string;

    const settings = (user: string) => ({ ...plainSettings(server().url), credentials: { user, password: 'secret' } });
    const listStreamNames = () => withClient(server().url, (_, jsm) => jsm.streams.names().next(), admin);

    beforeEach(async () => {
      await withClient(
        server().url,
        async (nc, jsm) => {
          await inParallel(names, 8, async (name) => {
            await jsm.streams.add({ name, subjects: [name] });
            await nc.jetstream().publish(name, 'one');
          });
        },
        admin,
      );
      set = (await runBackup(backupRequest(settings('admin'), folder()))).result.directory ?? '';
      await withClient(server().url, (_, jsm) => inParallel(names, 8, (name) => jsm.streams.delete(name)), admin);
    });
    afterEach(async () => {
      await withClient(
        server().url,
        async (_, jsm) => void (await inParallel(await listStreamNames(), 8, (name) => jsm.streams.delete(name))),
        admin,
      );
    });

    async function restoreAsUser(user: string, signal: AbortSignal, onUpload: () => void): Promise<RestoreResult> {
      const request = restoreRequest(settings(user), set);
      const plan = (await finishRun((ctx) => planRestore(request, ctx), signal)).result;
      const onEvent = (event: RunEvent) => event.kind === 'progress' && event.progress.phase === 'upload' && onUpload();
      return (await finishRun((ctx) => restore(request, plan, ctx), signal, onEvent)).result;
    }

    it('fails only for the streams that the user is not permitted to restore', async () => {
      const { streams } = await restoreAsUser('some', new AbortController().signal, () => undefined);
      const failed = streams.filter(({ outcome }) => outcome !== 'restored');
      assert.deepEqual(
        failed.map(({ name, leftBehind, error }) => [name, leftBehind, error?.code]),
        ['S07', 'S11'].map((name) => [name, 'nothing', 'permissionDenied']),
      );
      assert.deepEqual(
        (await listStreamNames()).sort(),
        names.filter((name) => name !== 'S07' && name !== 'S11'),
      );
    });

    it('reports an accurate result for every stream after a cancellation', async () => {
      const cancel = new AbortController();
      const { streams } = await restoreAsUser('admin', cancel.signal, () => cancel.abort());
      assert.deepEqual(
        streams.map(({ name }) => name),
        names,
      );
      const existingStreams = new Set(await listStreamNames());
      const misreported = streams.filter(({ name, outcome, leftBehind }) =>
        existingStreams.has(name) ? outcome !== 'restored' && leftBehind === 'nothing' : outcome === 'restored',
      );
      assert.deepEqual(misreported, []);
      assert.ok(streams.some(({ outcome }) => outcome === 'cancelled'));
    });
  },
  { config },
);
