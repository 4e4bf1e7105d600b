import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { useLossSite } from '../../support/cli/useLossSite';
import { testKey } from '../../support/encryption/testKeys';
import { publishSubjectsOf } from '../../support/servers/documentedRoles';
import { newestVersion } from '../../support/servers/tools';
import { createNumberedStream, publishNumbered } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';

describe('a run that lacks several things @quick', () => {
  const site = useLossSite();
  const asJob = ['--user', 'job', '--password', 'secret'];
  const config = `
    no_auth_user: admin
    authorization { users: [
      { user: admin, password: secret }
      { user: job, password: secret, permissions: { publish: ${JSON.stringify(publishSubjectsOf('Back up'))} } }
    ] }`;
  beforeEach(async () => {
    await site.startServer({ version: newestVersion, config });
    await createNumberedStream(site.url(), 'ORDERS', 5);
  });

  async function lose(): Promise<void> {
    await withClient(site.url(), (_, jsm) => jsm.streams.purge('ORDERS'));
    await publishNumbered(site.url(), 'ORDERS', 1);
  }

  it('names all permissions of a repair, and advises another user instead of a replace', async () => {
    await site.run(0, 'backup', ...asJob);
    await lose();
    const output = await site.print(3, 'repair', '--yes', '--confirm', '*', ...asJob);
    for (const verb of ['CREATE', 'UPDATE', 'DELETE', 'RESTORE'])
      assert.ok(output.includes(`STREAM.${verb}.ORDERS`), output);
    assert.match(output, /SNAPSHOT\.RESTORE\.ORDERS\.>"\. Connect as another user/);
    assert.doesNotMatch(output, /--existing replace|--rename-to/);
  });

  it('names all permissions of an increment', async () => {
    await site.run(0, 'backup', '--incremental', ...asJob);
    await publishNumbered(site.url(), 'ORDERS', 1);
    const output = await site.print(0, 'backup', '--incremental', ...asJob);
    for (const verb of ['CREATE', 'MSG.NEXT', 'DELETE'])
      assert.ok(output.includes(`CONSUMER.${verb}.ORDERS.*`), output);
  });

  it('names both the private key and the safety folder', async () => {
    await site.run(0, 'backup', '--recipient', testKey.recipient);
    await lose();
    writeFileSync(site.folder('file'), '');
    const options = ['--yes', '--confirm', 'ORDERS', '--safety-directory', 'file/safety'];
    for (const [code, ...args] of [
      [3, 'repair'],
      [1, 'restore', '--existing', 'merge'],
    ] as const)
      assert.match(
        await site.print(code, ...args, ...options),
        /--identity[^]*also needs a folder .* --safety-directory/,
      );
  });
});
