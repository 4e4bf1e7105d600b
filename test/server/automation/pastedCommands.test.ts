import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { connect } from 'nats';
import { findPrintedCommand, useToolWithServer } from '../../support/cli/useConfigurationTool';
import { requestApi } from '../../support/streams/consumerClients';

describe('a pasted command with a name that is shell code @quick', () => {
  const tool = useToolWithServer();
  const name = '$(touch${IFS}RAN)token=a';
  async function request(subject: string, body?: object) {
    const client = await connect({ servers: tool.url() });
    return await requestApi<{ streams: string[] | null }>(client, subject, body).finally(() => client.close());
  }
  const listStreams = async () => (await request('STREAM.NAMES')).streams ?? [];
  beforeEach(async () => {
    tool.env['JETSTREAM_BACKUP_DIRECTORY'] = tool.folder('backups');
    await request(`STREAM.CREATE.${name}`, { name, subjects: ['a'] });
  });
  afterEach(() => assert.equal(existsSync(tool.folder('RAN')), false));

  it('accepts the loss of that stream', async () => {
    await tool.run(0, 'backup');
    await request(`STREAM.DELETE.${name}`);
    await request('STREAM.CREATE.OTHER', { name: 'OTHER' });
    await tool.runUnchecked('backup');
    const { out } = await tool.run(7, 'status');
    const line = findPrintedCommand(out.slice(out.indexOf('To accept')));
    const { steps = [] } = await tool.runWithJson(7, 'status');
    assert.ok(steps.some((step) => 'command' in step && step.command === line));
    await tool.runInShell(line);
    await tool.run(0, 'status');
  });

  it('confirms the deletion of that stream', async () => {
    tool.write({ 'stream_OTHER.json': { name: 'OTHER', subjects: ['b'] } });
    const { log } = await tool.run(2, 'apply', 'nats', '--delete', name);
    await tool.runInShell(findPrintedCommand(log));
    assert.deepEqual(await listStreams(), ['OTHER']);
  });
});
