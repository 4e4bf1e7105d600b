import assert from 'node:assert/strict';
import { clientSituations } from '../../compare/clients/clientCases';
import { runClients } from '../../compare/clients/runClients';
import { toolFile } from '../../support/engine/useTool';
import { newestVersion } from '../../support/servers/tools';
import { matrixUnless } from '../../support/tiers';

describe('the clients of streams and of their twins @versions', () => {
  for (const situation of clientSituations) {
    const { version, servers, operation } = situation;
    const isTypical =
      version === newestVersion
        ? servers === 'a standalone server'
        : servers === 'a cluster' && operation === 'a restore';

    it(`differ only as announced after ${operation} on ${servers} of nats-server ${version}${matrixUnless(isTypical)}`, async () => {
      const { faults, transcript } = await runClients(situation, toolFile);
      assert.equal(faults.size, 0, transcript);
    });
  }
});
