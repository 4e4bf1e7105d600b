import assert from 'node:assert/strict';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import { inspectMirror } from '../../../src/engine/jobs/recovery/promote/inspectMirror';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { markStreamAsRequiringNewerServer } from '../../support/streams/requireNewerServer';
import { withClient } from '../../support/streams/sampleStreams';

for (const version of natsServerVersions.slice(1)) {
  it(`recovery assessment on nats-server ${version} does not report a stream that needs a newer server as lost`, async () => {
    const server = await startNatsServer({ version });
    try {
      await withClient(server.url, async (_, jsm) => {
        await jsm.streams.add({ name: 'AHEAD', subjects: ['ahead'] });
        await jsm.streams.add({ name: 'KNOWN', mirror: { name: 'AHEAD' } });
      });
      server.signal('SIGTERM');
      await eventually(() => assert.throws(() => process.kill(server.pid, 0)));
      markStreamAsRequiringNewerServer(server, 'AHEAD');
      const restarted = await server.restart();
      try {
        const request = { settings: plainSettings(restarted.url) };
        const { result } = await finishRun((ctx) => assessRecovery(request, ctx));
        assert.deepEqual(
          result.streams.map(({ name, verdict }) => [name, verdict]),
          [
            ['AHEAD', 'needsNewerServer'],
            ['KNOWN', 'healthy'],
          ],
        );
        assert.match(result.streams[0]?.why ?? '', /required API level: 99/);
        const inspection = (ctx: OperationContext) =>
          inspectMirror({ settings: request.settings, stream: 'KNOWN' }, ctx);
        assert.equal((await finishRun(inspection)).result.originIs, 'there');
      } finally {
        await restarted.stop();
      }
    } finally {
      await server.stop();
    }
  });
}
