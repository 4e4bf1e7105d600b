import assert from 'node:assert/strict';
import type { UploadedStream } from '../../../src/engine/jobs/restore/plan/copyUpload';
import { createNotRestoredResult } from '../../../src/engine/jobs/restore/plan/restorePlan';
import { restoreWithFollowerStarts } from '../../../src/engine/jobs/restore/upload/resumeFollowers';
import { withApi } from '../../../src/engine/jobs/server/withApi';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useTempDir } from '../../support/disk/tempDir';
import { plainSettings } from '../../support/engine/engineRun';
import { backUpForReplace } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { withNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe(`a sourcing stream whose origins are restored concurrently on nats-server ${newestVersion}`, () => {
  const temp = useTempDir();

  it('keeps the start for one origin if the upload of another fails', async () => {
    await withNatsServer({ version: newestVersion }, async ({ url }) => {
      const planOrigin = async (name: string) => {
        await withClient(url, (nc, jsm) => jsm.streams.add({ name }).then(() => nc.jetstream().publish(name, name)));
        const { planned } = await (await backUpForReplace(url, name, temp(name)))();
        return { ...planned, resumedFollowers: ['ARCHIVE'] } as UploadedStream;
      };
      const failing = await planOrigin('A');
      const restored = await planOrigin('B');
      await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ARCHIVE', sources: [{ name: 'A' }, { name: 'B' }] }));
      await eventually(() => withClient(url, (_, jsm) => jsm.streams.getMessage('ARCHIVE', { seq: 2 })));

      await withApi({ settings: plainSettings(url) }, neverAborted, async (api) => {
        const success = { ...createNotRestoredResult(restored), actual: restored.expected };
        await restoreWithFollowerStarts(api, failing, async () => {
          await restoreWithFollowerStarts(api, restored, () => Promise.resolve(success));
          return createNotRestoredResult(failing);
        });
        const { sources = [] } = (await api.streamInfo('ARCHIVE')).config;
        assert.deepEqual(
          sources.map((source) => source['opt_start_seq']),
          [undefined, 2],
        );
      });
    });
  });
});
