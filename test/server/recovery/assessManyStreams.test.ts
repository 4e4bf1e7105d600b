import assert from 'node:assert/strict';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { withNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('recovery assessment of many streams', () => {
  it('sends the same number of requests for 300 and 500 streams, because both listings have two pages', async () => {
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async ({ url }) => {
      await withClient(url, async (_, jsm) => {
        const createStreams = (first: number, end: number) =>
          inParallel(
            Array.from({ length: end - first }, (_, index) => `S${first + index}`),
            32,
            (name) => jsm.streams.add({ name, subjects: [name] }),
          );
        // The server counts every API request, including the one that reads the count.
        const countAssessmentRequests = async (streams: number) => {
          const before = (await jsm.getAccountInfo()).api.total;
          const { result } = await finishRun((ctx) => assessRecovery({ settings: plainSettings(url) }, ctx));
          assert.equal(result.streams.filter(({ verdict }) => verdict === 'healthy').length, streams);
          return (await jsm.getAccountInfo()).api.total - before - 1;
        };
        // Listings of 300 and 500 streams both have two pages.
        await createStreams(0, 300);
        const requests = await countAssessmentRequests(300);
        await createStreams(300, 500);
        assert.equal(await countAssessmentRequests(500), requests);
        assert.ok(requests > 0 && requests < 10, `${requests} requests`);
      });
    });
  });
});
