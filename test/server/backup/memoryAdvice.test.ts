import assert from 'node:assert/strict';
import { RetentionPolicy, StorageType, type StreamConfig } from 'nats';
import { findPrintedCommand, listPrintedCommands, useToolWithServer } from '../../support/cli/useConfigurationTool';
import { newestV1Version } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('a backup that cannot save a memory stream', () => {
  const { url, run, runInShell } = useToolWithServer(newestV1Version);
  const create = (config: Partial<StreamConfig>) => withClient(url(), (_, jsm) => jsm.streams.add(config));
  beforeEach(() => create({ name: 'TYPING', storage: StorageType.Memory, retention: RetentionPolicy.Interest }));

  for (const flags of [[], ['--memory-streams']]) {
    it(`prints one command that succeeds after ${['backup', ...flags].join(' ')}`, async () => {
      await create({ name: 'CACHE', storage: StorageType.Memory });
      for (const name of ['ORDERS', 'TMP']) await create({ name });
      const { out } = await run(3, 'backup', '--exclude', 'TMP', '--incremental', ...flags);
      assert.equal(listPrintedCommands(out).length, 1, out);
      assert.match(findPrintedCommand(out), /--incremental/);
      assert.match(await runInShell(findPrintedCommand(out)), /Backed up and verified 2 streams/);
      await run(0, 'status', '--exclude', 'TYPING');
    });
  }

  it('prints no command that would exclude every stream', async () => {
    assert.deepEqual(listPrintedCommands((await run(3, 'backup')).out), []);
  });
});
