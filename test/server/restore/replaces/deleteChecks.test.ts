import assert from 'node:assert/strict';
import { planRemoval } from '../../../../src/engine/jobs/delete/planRemoval';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { removeFromStreams } from '../../../../src/engine/jobs/delete/removeFromStreams';
import { withApi } from '../../../../src/engine/jobs/server/withApi';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun } from '../../../support/engine/engineRun';
import { buildDeleteStreamRequest } from '../../../support/engine/replaceRun';
import { startHubAndLeaf } from '../../../support/servers/hubAndLeaf';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;
const version = newestVersion;

describe('a planned deletion of streams', () => {
  const folder = useTempDir();

  for (const backUpFirst of [true, false]) {
    it(`does not delete a stream that was recreated after planning, ${backUpFirst ? 'with' : 'without'} a safety backup @quick`, () =>
      withNatsServer({ version }, ({ url }) =>
        withClient(url, async (_, jsm) => {
          await jsm.streams.add({ name: 'A' });
          const request = { ...buildDeleteStreamRequest(url, 'A', folder()), backUpFirst };
          const { server } = await withApi(request, neverAborted, (api) => planRemoval(api, request));
          await jsm.streams.delete('A');
          await jsm.streams.add({ name: 'A' });
          const [result] = (await finishRun((ctx) => removeFromStreams({ ...request, server }, ctx))).result.streams;
          assert.match(result?.error?.message ?? '', /was recreated at .*, after the plan was created/);
          assert.deepEqual(await jsm.streams.names().next(), ['A']);
        }),
      ));
  }

  it('is retried behind a leaf node if the last remaining stream changes during its safety backup', async () => {
    const link = await startHubAndLeaf(version, version);
    const [target = ''] = link.settings.servers;
    try {
      await withClient(target, async (nc) => {
        const jsm = await nc.jetstreamManager({ domain: 'hub' });
        for (const name of ['A', 'B']) await jsm.streams.add({ name, subjects: [name] });
        let isArmed = false;
        const hold = (bytes: Buffer) => {
          if (!isArmed || !bytes.includes('STREAM.UPDATE.B')) return undefined;
          isArmed = false;
          return nc.jetstream().publish('B', 'late');
        };
        const relay = await startRelay({ target, hold });
        try {
          const settings = { ...link.settings, servers: [new URL(relay.url).host] };
          const request = { ...buildDeleteStreamRequest(relay.url, 'A', folder()), settings, streams: ['A', 'B'] };
          const { server } = await withApi(request, neverAborted, (api) => planRemoval(api, request));
          isArmed = true;
          const { result, messages } = await finishRun((ctx) => removeFromStreams({ ...request, server }, ctx));
          assert.deepEqual(
            result.streams.map(({ outcome }) => outcome),
            ['removed', 'removed'],
            messages.join('\n'),
          );
          assert.match(messages.join('\n'), /Stream B changed during its safety backup/);
          assert.deepEqual((await findOperations(folder())).operations, []);
        } finally {
          await relay.cut();
        }
      });
    } finally {
      await link.stop();
    }
  });
});
