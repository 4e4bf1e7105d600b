import assert from 'node:assert/strict';
import { backupAccounts } from '../../../src/engine/jobs/backup/backup';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings } from '../../support/engine/engineRun';
import { withNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const version = natsServerVersions.at(-1) ?? '';
const config = `
  accounts {
    ORDERS { jetstream: enabled, users: [{ user: orders, password: p }] }
    PLAIN { users: [{ user: plain, password: p }] }
  }`;

describe('a backup of several accounts', () => {
  const folder = useTempDir();

  it('includes the context name in the error if one account fails, and backs up the other account', () =>
    withNatsServer({ version, config }, async ({ url }) => {
      const credentials = { user: 'orders', pass: 'p' };
      await withClient(url, (_, jsm) => jsm.streams.add({ name: 'NEW', subjects: ['new'] }), credentials);
      const settingsFor = (user: string) => ({
        ...plainSettings(url, `the-${user}`),
        credentials: { user, password: 'p' },
      });
      const requests = ['plain', 'orders'].map((user) => backupRequest(settingsFor(user), folder('sets')));
      const { result, messages } = await finishRun((ctx) => backupAccounts(requests, ctx));
      const [plain, orders] = result.accounts ?? [];
      assert.match(plain?.error?.message ?? '', /^the-plain: Listing the streams: JetStream not enabled/);
      assert.ok(messages.includes(plain?.error?.message ?? ''));
      assert.equal(orders?.error, undefined);
      assert.deepEqual(
        result.streams.map((stream) => `${stream.name} of ${stream.context}: ${stream.outcome}`),
        ['NEW of the-orders: backedUp'],
      );
    }));
});
