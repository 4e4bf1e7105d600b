import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { BackupResult } from '../../../src/engine';
import { generateKey } from '../../../src/engine/jobs/safety/keys';
import { useCleanUp } from '../../support/disk/cleanUp';
import { runtime } from '../../support/engine/engineRun';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

describe('a stream whose latest backup is encrypted', () => {
  const { folder, env, start, run, runWithJson } = useTool();
  const cleanUp = useCleanUp();
  const where = ['--directory', 'backups', '--name', 'prod'];
  let server: NatsServer;
  let encrypt: string[];

  const publish = (stream: string) =>
    withClient(server.url, async (nc, jsm) => {
      await jsm.streams.add({ name: stream });
      for (const text of ['one', 'two']) await nc.jetstream().publish(stream, text);
    });
  const readStreams = () =>
    withClient(server.url, async (_, jsm) =>
      (await jsm.streams.list().next()).map(({ config, created, state }) => ({ config, created, state })),
    );
  const countPlainArchives = () =>
    readdirSync(folder(), { recursive: true }).filter((path) => String(path).endsWith('.s2')).length;
  const backUp = async (...args: string[]) =>
    (await runWithJson<Required<BackupResult>>(0, 'backup', ...args)).result.directory;

  /** Checks that a command changes no stream and writes no readable archive. Returns its summary. */
  async function assertRefused(...args: string[]): Promise<string> {
    const before = { streams: await readStreams(), archives: countPlainArchives() };
    const { summary } = await runWithJson(1, ...args);
    assert.match(summary, /would be unencrypted\..* --no-encryption\.$/);
    assert.deepEqual({ streams: await readStreams(), archives: countPlainArchives() }, before);
    return summary;
  }

  beforeEach(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    env['NATS_URL'] = server.url;
    await publish('LOGS');
    await publish('ORDERS');
    const key = await generateKey(runtime.threads);
    writeFileSync(folder('key.txt'), key.fileText);
    encrypt = ['--recipient', key.recipient];
  });
  afterEach(() => server.stop());

  it('fails a backup without keys, which status reports', async () => {
    const set = await backUp(...where, ...encrypt);
    assert.ok(
      (await assertRefused('backup', ...where)).includes(`LOGS and ORDERS have encrypted backups, such as ${set}.`),
    );
    assert.match((await run(3, 'status', ...where)).out, /would be unencrypted/);
  });

  it('fails an increment, a dry run and a backup after one without messages', async () => {
    await backUp(...where, ...encrypt, '--incremental');
    await backUp(...where, '--no-data');
    for (const flags of [[], ['--incremental'], ['--dry-run']]) await assertRefused('backup', ...where, ...flags);
  });

  it('leaves a job for other streams alone, which does not turn its encryption off @quick', async () => {
    await backUp(...where, ...encrypt, '--stream', 'ORDERS');
    await backUp(...where, '--stream', 'LOGS', '--no-encryption');
    await backUp(...where, '--stream', 'LOGS');
    assert.match(await assertRefused('backup', ...where), /Stream ORDERS has an encrypted backup/);
  });

  it('fails its first backup under another name, or in the folder of its context', async () => {
    await backUp(...where, ...encrypt);
    const renamed = ['--directory', 'backups', '--name', 'other'];
    for (const args of [renamed, [...renamed, '--dry-run'], ['--directory', 'backups/prod', '--name', 'prod']])
      await assertRefused('backup', ...args);
    await backUp(...renamed, '--no-encryption');
    await backUp(...renamed);
  });

  it('leaves the first backup of another stream with its name alone', async () => {
    await backUp(...where, ...encrypt);
    await deleteStream(server.url, 'ORDERS');
    await publish('ORDERS');
    await backUp('--directory', 'backups', '--name', 'staging', '--stream', 'ORDERS');
  });

  it('needs --no-encryption only for the first unencrypted backup', async () => {
    await backUp(...where, ...encrypt);
    await run(2, 'backup', ...where, ...encrypt, '--no-encryption');
    await backUp(...where, '--no-encryption');
    await backUp(...where);
    assert.equal(countPlainArchives(), 4);
  });

  describe('in an apply', () => {
    const apply = ['apply', 'config', '--update-streams', '--yes', '--confirm', 'LOGS', '--confirm', 'ORDERS'];
    const limit = [...apply, '--config', '{"max_msgs": 1}'];
    beforeEach(() => run(0, 'export', 'config'));

    for (const [title, args] of Object.entries({
      'an update that deletes messages': limit,
      'a recreation': [...apply, '--recreate', '--no-backup-first', '--config', '{"storage": "memory"}'],
      'a deletion': [...apply, '--stream', 'LOGS', '--delete', 'AUDIT', '--confirm', 'AUDIT', '--stream', 'AUDIT'],
    })) {
      it(`prevents ${title} with a separate safety folder, and the changes to other streams`, async () => {
        await publish('AUDIT');
        await backUp(...where, ...encrypt, '--exclude', 'LOGS');
        await assertRefused(...args, ...where, '--safety-directory', 'safety');
      });
    }

    it('stays protected after an unencrypted safety backup', async () => {
      await backUp(...where, ...encrypt);
      await run(0, ...limit, ...where, '--no-encryption');
      assert.equal(countPlainArchives(), 2);
      await assertRefused(...apply, ...where, '--config', '{"max_bytes": 1}');
      await assertRefused('backup', ...where);
    });

    it('is protected by an encrypted safety backup, which does not stop its unencrypted job', async () => {
      await backUp(...where);
      await run(0, ...limit, ...where, '--identity', 'key.txt');
      await assertRefused(...apply, ...where, '--config', '{"max_bytes": 1}');
      await backUp(...where);
    });

    it('needs no key without a safety backup', async () => {
      await backUp(...where, ...encrypt);
      await run(0, ...limit, ...where, '--no-backup-first');
    });
  });

  for (const existing of ['replace', 'merge']) {
    it(`prevents a ${existing} from an earlier, unencrypted set, and the restore of other streams`, async () => {
      const set = await backUp(...where);
      await deleteStream(server.url, 'ORDERS');
      await publish('ORDERS');
      await backUp(...where, ...encrypt);
      await deleteStream(server.url, 'LOGS');
      const restore = ['restore', set, '--name', 'prod', '--existing', existing, '--confirm', 'ORDERS', '--yes'];
      await assertRefused(...restore, '--directory', 'elsewhere');
      await run(0, ...restore, '--no-encryption');
    });
  }

  it('prevents the resolution of a killed replace, and leaves its stream closed', async () => {
    const set = await backUp(...where);
    await backUp(...where, ...encrypt);
    const hold = (bytes: Buffer) =>
      /STREAM\.DELETE\.ORDERS \S+ 0\r/.test(bytes.toString('latin1')) && !killed.child.killed
        ? new Promise(() => killed.child.kill('SIGKILL'))
        : undefined;
    const relay = cleanUp(await startRelay({ target: new URL(server.url).host, hold }), (each) => each.cut());
    env['NATS_URL'] = relay.url;
    const confirmed = [...where, '--confirm', 'ORDERS', '--yes'];
    const killed = start(
      'restore',
      set,
      '--stream',
      'ORDERS',
      '--existing',
      'replace',
      ...confirmed,
      '--no-encryption',
    );
    assert.equal((await killed.ended).code, null);

    await assertRefused('restore', '--resolve', 'finish', ...confirmed);
    await run(0, 'restore', '--resolve', 'finish', ...confirmed, '--no-encryption');
  });

  it('prevents the merge of a repair', async () => {
    await backUp(...where);
    await deleteStream(server.url, 'ORDERS');
    await publish('ORDERS');
    await backUp(...where, ...encrypt);
    await assertRefused('repair', ...where, '--yes', '--confirm', '*');
    await run(0, 'repair', ...where, '--yes', '--confirm', '*', '--no-encryption');
  });

  it('prevents the restore of a key over its current value', async () => {
    const put = (value: string) =>
      withClient(server.url, async (nc) => (await nc.jetstream().views.kv('CONFIG')).put('theme', value));
    await put('light');
    const set = await backUp(...where);
    await put('dark');
    await backUp(...where, ...encrypt);
    const restore = ['restore', set, ...where, '--stream', 'KV_CONFIG', '--key', 'theme', '--yes'];
    await assertRefused(...restore);
    await run(0, ...restore, '--no-encryption');
  });

  it('does not prevent a copy of an unencrypted set into its location', async () => {
    await backUp(...where, ...encrypt);
    // Sets that start in the same second have the same name.
    await delay(1000);
    await run(0, 'copy', await backUp('--directory', 'other', '--name', 'prod'), 'backups');
  });
});
