import assert from 'node:assert/strict';
import { RetentionPolicy, StorageType, type StreamConfig } from 'nats';
import type { BackupResult } from '../../../src/engine';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';
import type { ConnectionSettings } from '../../../src/engine/model';
import { findPrintedCommand, listPrintedCommands, useToolWithServer } from '../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { runDrill } from '../../support/engine/drillRun';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { acrossLeafNode } from '../../support/servers/acrossLeafNode';
import { startCluster } from '../../support/servers/cluster';
import { publishSubjectsOf } from '../../support/servers/documentedRoles';
import { withNatsServer } from '../../support/servers/natsServer';
import { newestV1Version as version } from '../../support/servers/tools';
import { createBigStream } from '../../support/streams/bigStream';
import { withClient } from '../../support/streams/sampleStreams';

const cache = { name: 'CACHE', megabytes: 0.1, isInMemory: true };
const typing = { name: 'TYPING', storage: StorageType.Memory, retention: RetentionPolicy.Interest };

describe('the backup command on a server that cannot snapshot memory streams', () => {
  const { url, run, runInShell } = useToolWithServer(version);
  const create = (config: Partial<StreamConfig>) => withClient(url(), (_, jsm) => jsm.streams.add(config));

  it('saves their messages by default @quick', async () => {
    await createBigStream(url(), cache);
    const { out } = await run(0, 'backup');
    assert.match(out, /CACHE can be restored only to file storage.*Backed up and verified 1 stream \(4 messages/s);
  });

  for (const [flags, exitCode] of [
    [[], 0],
    [['--memory-streams'], 0],
    [['--no-memory-streams'], 3],
    [['--no-memory-streams', '--no-data'], 0],
    [['--memory-streams', '--no-memory-streams'], 2],
  ] as const)
    it(`exits with ${exitCode} after ${['backup', ...flags].join(' ')}, as its dry run does`, async () => {
      await createBigStream(url(), cache);
      await run(exitCode, 'backup', '--dry-run', ...flags);
      await run(exitCode, 'backup', ...flags);
    });

  it('prints one command that succeeds without the streams that it cannot read', async () => {
    for (const config of [typing, { ...typing, name: 'PRESENCE' }, { name: 'ORDERS' }, { name: 'TMP' }])
      await create(config);
    await createBigStream(url(), cache);
    const { out } = await run(3, 'backup', '--exclude', 'TMP', '--incremental');
    assert.equal(listPrintedCommands(out).length, 1, out);
    assert.match(findPrintedCommand(out), /--incremental/);
    assert.match(await runInShell(findPrintedCommand(out)), /Backed up and verified 2 streams/);
    await run(0, 'status', '--exclude', 'TYPING', '--exclude', 'PRESENCE');
  });

  it('prints no command that would exclude every stream', async () => {
    await create(typing);
    assert.deepEqual(listPrintedCommands((await run(3, 'backup')).out), []);
  });

  describe('after a restart has deleted one', () => {
    const repair = async () => listPrintedCommands((await run(3, 'repair', '--yes', '--confirm', '*')).out);

    beforeEach(async () => {
      await createBigStream(url(), cache);
      await run(0, 'backup');
      await withClient(url(), (_, jsm) => jsm.streams.delete('CACHE'));
    });

    it('lets a repair offer the stream in memory without its messages', async () => {
      const commands = await repair();
      await runInShell(`${commands.find((command) => command.includes(' apply ')) ?? 'false'} --yes`);
      assert.equal((await withClient(url(), (_, jsm) => jsm.streams.info('CACHE'))).config.storage, 'memory');
    });

    it('lets a repair offer no replace of the used stream, but the acceptance of its loss', async () => {
      await createBigStream(url(), { ...cache, megabytes: 0.05 });
      await run(0, 'backup');
      const commands = await repair();
      assert.doesNotMatch(commands.join('\n'), /--existing/);
      await runInShell(commands.find((command) => command.includes('--accept-reset')) ?? 'false');
    });
  });

  it('does not replace one, because its safety backup could not be put back', async () => {
    await create({ name: 'CACHE' });
    await run(0, 'backup');
    await withClient(url(), (_, jsm) => jsm.streams.delete('CACHE'));
    await createBigStream(url(), cache);
    await run(1, 'restore', '--stream', 'CACHE', '--existing', 'replace', '--confirm', 'CACHE', '--yes');
    assert.equal((await withClient(url(), (_, jsm) => jsm.streams.info('CACHE'))).state.messages, 4);
  });
});

describe('the backup of a memory stream before 2.15', () => {
  const folder = useTempDir();
  const cleanUp = useCleanUp();
  const backUp = async (settings: ConnectionSettings, options: Partial<BackupRequest> = {}) =>
    (await runBackup(backupRequest(settings, folder(), options))).result;

  function assertIncomplete(result: BackupResult, reason: RegExp): void {
    assert.deepEqual([assessBackup(result).status, result.streams[0]?.outcome], ['incomplete', 'configurationOnly']);
    assert.match(result.streams[0]?.error?.message ?? '', reason);
  }

  it('passes a drill on its own version', async () => {
    await withNatsServer({ version }, async ({ url }) => {
      await createBigStream(url, cache);
      const { directory = '' } = await backUp(plainSettings(url));
      const [stream] = (await runDrill(directory, version)).streams;
      assert.equal(stream?.outcome, 'passed', stream?.error?.message);
      assert.match(stream.notes.join(), /with file storage, because nats-server/);
    });
  });

  it('is incomplete in a read-only context', async () => {
    await withNatsServer({ version }, async ({ url }) => {
      await createBigStream(url, cache);
      assertIncomplete(await backUp({ ...plainSettings(url), readOnly: true }), /The context is read-only/);
    });
  });

  it('is incomplete if the user may not create a consumer', async () => {
    const permissions = `{ publish: ${JSON.stringify(publishSubjectsOf('Back up'))} }`;
    const users = `[{ user: admin, password: admin }, { user: backup, password: backup, permissions: ${permissions} }]`;
    await withNatsServer(
      { version, config: `authorization { users: ${users} }\nno_auth_user: backup` },
      async ({ url }) => {
        await createBigStream(url, { ...cache, credentials: { user: 'admin', pass: 'admin' } });
        const result = await backUp(plainSettings(url));
        assertIncomplete(result, /CONSUMER\.CREATE/);
        assert.ok(result.seconds < 10, `${result.seconds} s`);
      },
    );
  });

  it('is incomplete in a cluster only for a stream without limits retention', async () => {
    const { url } = cleanUp(await startCluster({ version }), (cluster) => cluster.stop());
    await createBigStream(url, { ...cache, replicas: 3 });
    await withClient(url, (_, jsm) => jsm.streams.add(typing));
    assert.equal(assessBackup(await backUp(plainSettings(url), { streams: ['CACHE'] })).status, 'ok');
    assertIncomplete(await backUp(plainSettings(url), { streams: ['TYPING'] }), /interest retention/);
  });

  it('does not close a leaf node connection with a large message', async () => {
    await acrossLeafNode({ version, streamsOn: 'hub', farMaxPayload: '4MB' }, async ({ settings, farUrl }) => {
      await createBigStream(farUrl, { ...cache, megabytes: 2, messageSize: 2e6 });
      assertIncomplete(await backUp(settings), /could close a leaf node connection/);
    });
  });

  it('reads a large stream across a leaf node on request', async () => {
    await acrossLeafNode({ version, streamsOn: 'hub' }, async ({ settings, farUrl }) => {
      await createBigStream(farUrl, { ...cache, megabytes: 2 });
      assert.equal(assessBackup(await backUp(settings, { memoryStreams: true })).status, 'ok');
    });
  });
});
