import assert from 'node:assert/strict';
import type { KV } from 'nats';
import { backUpForReplace } from '../../support/engine/replaceRun';
import { useTool } from '../../support/engine/useTool';
import { eachServerTiered } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

eachServerTiered('the repair of a bucket that was rolled back to before a deletion', (server) => {
  const tool = useTool();
  const withBucket = <T>(body: (kv: KV) => Promise<T>) =>
    withClient(server().url, async (nc) => await body(await nc.jetstream().views.kv('TOKENS')));
  afterEach(() => deleteStream(server().url, 'KV_TOKENS'));

  for (const hasLostKey of [true, false])
    it(`prints commands that delete the keys again if ${hasLostKey ? 'another key' : 'nothing'} returns`, async () => {
      writeContextFiles(tool.folder(), { prod: { url: server().url } });
      const keys = ['valid', 'revoked', '-dashed'];
      for (const key of keys) await withBucket((kv) => kv.put(key, 'token'));
      const planRollback = await backUpForReplace(server().url, 'KV_TOKENS', tool.folder('volume'));
      for (const key of keys.slice(1)) await withBucket((kv) => kv.delete(key));
      if (hasLostKey) await withBucket((kv) => kv.put('lost', 'token'));
      await tool.run(0, 'backup', '--context', 'prod');
      // An older volume also has the older last sequence.
      await (await planRollback({ nextSequence: 'backup' })).run();
      const readValues = () => withBucket((kv) => Promise.all(keys.map(async (key) => (await kv.get(key))?.string())));

      const warning = /The keys "revoked" and "-dashed" are deleted in the backup, but stay readable/;
      assert.match((await tool.run(0, 'repair', '--context', 'prod', '--dry-run')).out, warning);
      const { out } = await tool.run(0, 'repair', '--context', 'prod', '--yes', '--confirm', '*');
      assert.match(out, warning);
      assert.deepEqual(await readValues(), ['token', 'token', 'token']);
      for (const [, command = ''] of out.matchAll(/^ +nats (.+)$/gm))
        await runNatsCliOrThrow(command.split(' '), { configHome: tool.folder() });
      assert.deepEqual(await readValues(), ['token', '', '']);
    });
});
