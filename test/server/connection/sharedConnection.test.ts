import assert from 'node:assert/strict';
import { SharedConnection } from '../../../src/extension/services/contexts/sharedConnection';
import { useCleanUp } from '../../support/disk/cleanUp';
import { plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';

describe('a shared connection whose server has stopped', () => {
  const cleanUp = useCleanUp();
  const version = newestVersion;

  it('can be used after the next attempt to reconnect, if the server has restarted', async () => {
    const server = cleanUp(await startNatsServer({ version }), (each) => each.stop());
    const settings = () => Promise.resolve(plainSettings(server.url));
    const options = { settings, idleMs: 0, onState: () => undefined, onRefused: assert.ifError };
    const shared = cleanUp(new SharedConnection(options), (each) => each.close());
    await shared.api();
    await server.stop();
    await eventually(() => assert.equal(shared.state.kind, 'disconnected'));
    await shared.awaitReconnect();
    await assert.rejects(shared.api(), /was lost/);

    cleanUp(await startNatsServer({ version, port: server.port }), (each) => each.stop());
    await shared.awaitReconnect();

    assert.equal((await (await shared.api()).accountInfo()).streams, 0);
  });
});
