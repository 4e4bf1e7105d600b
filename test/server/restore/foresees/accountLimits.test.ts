import assert from 'node:assert/strict';
import { AckPolicy, StorageType } from 'nats';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import type { RestorePlan } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  forceRejectedRestore,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { eachServer } from '../../../support/servers/eachServer';
import { hasArchiveV2 } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';
import type { ReplaceRequest } from '../../../../src/engine/jobs/restore/replace/replaceStream';

const limits = {
  SOURCE: '',
  OPEN: 'max_consumers: 3, max_ack_pending: 1000, max_file: 1000000',
  CONSUMERS: 'max_consumers: 2',
  PENDING: 'max_ack_pending: 100',
  SIZED: 'max_bytes_required: true',
  NO_FILES: 'max_file: 0, max_mem: 1000000',
  RESERVED: 'max_file: 100000',
  SMALL_FILES: 'max_file: 100000, max_mem: 1000000',
  SMALL_MEMORY: 'max_file: 1000000, max_mem: 50000',
};
type Account = keyof typeof limits;

const accounts = Object.entries(limits).map(
  ([name, text]) =>
    `${name}: { jetstream: ${text === '' ? 'enabled' : `{ ${text} }`}, users: [{ user: ${name}, password: "x" }] }`,
);

/** Each restore that the plan rejects is also forced, to confirm that the server rejects it too. */
eachServer(
  'a restore into an account with limits',
  (server, version) => {
    const folder = useTempDir();
    const settingsOf = (user: Account) => ({ ...plainSettings(server().url), credentials: { user, password: 'x' } });
    const request = (account: Account, source: string, extra: Partial<ReplaceRequest> = {}) =>
      restoreRequest(settingsOf(account), source, extra);

    /** Creates and backs up a stream with 20 messages of 3 KB and three consumers. */
    async function backUp(name: string, storage = StorageType.File): Promise<string> {
      await withClient(
        server().url,
        async (nc, jsm) => {
          await jsm.streams.add({ name, subjects: [`${name}.*`], storage });
          for (let id = 1; id <= 20; id += 1) await nc.jetstream().publish(`${name}.${id}`, 'x'.repeat(3000));
          for (const durable_name of ['A', 'B', 'C']) {
            await jsm.consumers.add(name, { durable_name, ack_policy: AckPolicy.Explicit });
          }
        },
        { user: 'SOURCE', pass: 'x' },
      );
      const selection = { streams: [name] };
      const { result } = await runBackup(backupRequest(settingsOf('SOURCE'), folder('backups'), selection));
      assert.ok(result.directory);
      return result.directory;
    }

    async function createRestorePlan(options: ReplaceRequest): Promise<RestorePlan> {
      return (await finishRun((ctx) => planRestore(options, ctx))).result;
    }

    async function assertRejected(options: ReplaceRequest, text: RegExp, serverError: RegExp): Promise<void> {
      const plan = await createRestorePlan(options);
      const [forced] = await forceRejectedRestore(options, plan);
      assert.equal(forced?.outcome, 'failed', 'the server accepted the stream');
      assert.match(forced.error?.message ?? '', serverError);
      assert.equal(plan.streams[0]?.action, 'refused');
      assert.match(plan.streams[0].error?.message ?? '', text);
    }

    async function assertRestored(options: ReplaceRequest): Promise<void> {
      const { result } = await runRestore(options);
      for (const each of result.streams) {
        assert.equal(each.outcome, 'restored', each.error?.message);
        assert.deepEqual(each.differences, []);
      }
    }

    it('is rejected by the plan if the server would reject it', async () => {
      const set = await backUp('JOBS');
      await assertRejected(
        request('CONSUMERS', set),
        /Consumer C of stream JOBS.* 2 consumers/,
        /10026|maximum consumers/,
      );
      await assertRejected(
        request('PENDING', set),
        /Consumer A of stream JOBS.*limits max_ack_pending to 100/,
        /ack pending/,
      );
      await assertRejected(request('SIZED', set), /Stream JOBS.*Set max_bytes/, /10113|max bytes/);
      await assertRejected(request('NO_FILES', set), /Stream JOBS.*no file storage/, /10047|insufficient storage/);
      await assertRestored(request('OPEN', set));
      await assertRestored(request('SIZED', set, { overrides: { config: { max_bytes: 100_000 } } }));
    });

    it('needs no space for its data in addition to max_bytes', async () => {
      await assertRestored(request('RESERVED', await backUp('ROOM'), { overrides: { config: { max_bytes: 70_000 } } }));
    });

    it('is checked against the memory and file storage limits separately', async function () {
      if (!hasArchiveV2(version)) this.skip();
      const sets = [await backUp('FILES'), await backUp('MEMORY', StorageType.Memory)] as const;
      const plannedEarlier = (await createRestorePlan(request('SMALL_FILES', sets[1]))).streams;
      assert.equal(plannedEarlier[0]?.action, 'restore');
      await assertRestored(request('SMALL_FILES', sets[0], { plannedEarlier }));
      await assertRestored(request('SMALL_FILES', sets[1]));
      await assertRejected(request('SMALL_MEMORY', sets[1]), /Stream MEMORY needs .* of memory/, /insufficient memory/);
    });
  },
  { config: `accounts { ${accounts.join('\n')} }` },
);
