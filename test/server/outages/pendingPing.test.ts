import assert from 'node:assert/strict';
import { findBlockedRestoreSubjects } from '../../../src/engine/nats/api/findBlockedRestoreSubjects';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { plainSettings } from '../../support/engine/engineRun';
import { useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { newestVersion } from '../../support/servers/tools';

describe('a ping that is pending when its connection closes @quick', () => {
  const link = useFlakyLink(newestVersion);

  async function connect() {
    const relay = await link.connect((await link.startServer()).url);
    const connection = await connectServer(plainSettings(relay.url), { purpose: 'transfer' });
    relay.freeze();
    return { relay, connection };
  }

  it('ends the permission check of a canceled restore', async () => {
    const { connection } = await connect();
    const check = findBlockedRestoreSubjects(await JetStreamApi.open(connection), 'ORDERS');
    await Promise.all([assert.rejects(check, { code: 'cancelled' }), connection.cancel()]);
  }).timeout(15_000);

  it('fails if the connection is lost', async () => {
    const { relay, connection } = await connect();
    const flushed = connection.flush();
    relay.dropConnections();
    await assert.rejects(flushed);
  }).timeout(15_000);
});
