import assert from 'node:assert/strict';
import { connect } from 'nats';
import { eachServer } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';

eachServer('the test support', (server, version) => {
  it('starts a real server of the requested version', async () => {
    const nc = await connect({ servers: server().url });
    assert.equal(nc.info?.version, version);
    await nc.close();
  });

  it('runs the real NATS CLI against the server', async () => {
    const printed = await runNatsCliOrThrow(['--server', server().url, 'stream', 'list', '--names']);
    assert.equal(printed.trim(), '');
  });
});
