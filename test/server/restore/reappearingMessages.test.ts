import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { backupJsonName } from '../../../src/engine/backupSet/layout/layout';
import { useTempDir } from '../../support/disk/tempDir';
import { plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { eachCluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';
import { writeStreamFolder } from '../../support/streams/streamFolder';

const title = 'a V1 archive that does not record its removed messages';
eachServer(title, (server) => defineTests(() => server().url, 1));
eachCluster(title, (cluster) => defineTests(() => cluster().url, 3));

function defineTests(url: () => string, replicas: number): void {
  const folder = useTempDir();

  /** Restores an archive of five messages, of which the stream had only the first and the last. */
  async function restoreWith(name: string, limits: object) {
    const config = { name, subjects: [`${name}.*`], storage: 'file', num_replicas: replicas, ...limits };
    const subjects = ['old', 'busy', 'busy', 'busy', 'busy'].map((token) => `${name}.${token}`);
    const source = await writeStreamFolder(folder(name), { format: 'v1', config, subjects });
    const state = { messages: 2, first_seq: 1, last_seq: 5 };
    writeFileSync(join(source, backupJsonName), JSON.stringify({ config, state }));
    const [result] = (await runRestore(restoreRequest(plainSettings(url()), source))).result.streams;
    assert.equal(result?.outcome, 'restored', result?.error?.message);
    return { result, ...(await withClient(url(), (_, jsm) => jsm.streams.info(name))) };
  }

  for (const [field, limit] of [
    ['max_msgs', 3],
    ['max_bytes', 150],
  ] as const) {
    it(`keeps the oldest live message if superseded ones exceed ${field}`, async () => {
      const { result, config, state } = await restoreWith(field, { [field]: limit, max_msgs_per_subject: 1 });
      assert.deepEqual([state.messages, state.first_seq, state.last_seq], [2, 1, 5]);
      assert.deepEqual([config[field], result.compared], [limit, 'equal'], result.nextSteps?.join());
      assert.doesNotMatch(result.warnings?.join() ?? '', /max_msgs is 3/);
    });
  }

  it('is reported as different if deleted messages push a live one over max_msgs', async () => {
    const { result, state } = await restoreWith('DISPLACED', { max_msgs: 3 });
    assert.deepEqual([state.first_seq, result.compared], [3, 'differs']);
    assert.match(result.differences[0]?.what ?? '', /reappearing messages exceeded a limit/);
  });
}
