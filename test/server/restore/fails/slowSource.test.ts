import assert from 'node:assert/strict';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { useSuiteTempDir } from '../../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../../support/engine/engineRun';
import { withFault } from '../../../support/faults/withFault';
import { withNatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { createBigStream } from '../../../support/streams/bigStream';
import { deleteStream } from '../../../support/streams/sampleStreams';

/** The oldest server version, which accepts the largest chunks. */
const version = natsServerVersions[0] ?? '';
/** Read delay that exceeds the server's timeout of 5 s without a chunk. */
const readDelayMs = 7000;
/**
 * Stream size in MiB. Exceeds the data that is read before the restore request: 8 MiB, plus three 1 MiB chunks of file
 * read-ahead.
 */
const megabytes = 16;

describe(`a restore to nats-server ${version} from a disk`, () => {
  const folder = useSuiteTempDir();

  it("succeeds even if one read takes longer than the server's timeout", async () => {
    await withNatsServer({ version }, async ({ url }) => {
      await createBigStream(url, { name: 'BIG', megabytes });
      const set = (await runBackup(backupRequest(plainSettings(url), folder()))).result.directory ?? '';
      await deleteStream(url, 'BIG');
      const request = restoreRequest(plainSettings(url), set);
      const { result: plan } = await finishRun((ctx) => planRestore(request, ctx));
      const fault = { calls: ['read'], place: set, nth: 11, everyPiece: true, effect: { lateMs: readDelayMs } };
      const { value, hit } = await withFault(fault, () => finishRun((ctx) => restore(request, plan, ctx)));
      assert.match(hit ?? '', /^read .*BIG/);
      const [stream] = value.result.streams;
      assert.deepEqual([stream?.outcome, stream?.compared, stream?.error], ['restored', 'equal', undefined]);
    });
  });
});
