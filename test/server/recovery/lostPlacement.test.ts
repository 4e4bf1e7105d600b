import assert from 'node:assert/strict';
import { InterestCluster } from '../../support/application/interestCluster';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { findStep, LostServerSite } from '../../support/incidents/lostServerSite';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

/** The placement tags of streams on n3. Only the first also matches n4, which joins later. */
const tagsByStream = { SHARED: ['!n1', '!n2'], PINNED: ['n3'], MOVED: ['n3'] };

for (const version of natsServerVersions.slice(-2)) {
  describe(`the printed restore of a lost stream with placement tags on nats-server ${version}`, () => {
    const cleanUp = useCleanUp();
    const tool = useTool();

    for (const isGraceful of [true, false])
      it(`keeps tags that another server has, and else deletes nothing and advises what works, after a ${isGraceful ? 'shutdown' : 'crash'}`, async () => {
        const cluster = cleanUp(await InterestCluster.start(version, 3), (each) => each.stop());
        writeContextFiles(tool.folder(), cluster.contexts);
        const site = new LostServerSite(cluster, tool);
        await withClient(cluster.url, async (nc, jsm) => {
          for (const [name, tags] of Object.entries(tagsByStream)) {
            await jsm.streams.add({ name, placement: { cluster: '', tags } });
            await eventually(() => nc.jetstream().publish(name, 'one', { msgID: 'one' }));
          }
        });
        await cluster.accounts.createStream('LOG', ['n1', 'n2', 'n3']);
        await site.addServer();
        await tool.run(0, 'backup', '--context', 'prod');
        await (isGraceful ? cluster.server('n3').end() : cluster.server('n3').stop());
        await eventually(() => withClient(cluster.url, (_, jsm) => jsm.getAccountInfo()));

        const [printed = ''] = findStep(await site.readSteps('prod', []), /Restore MOVED/).commands;
        const confirmations = Object.keys(tagsByStream).map((name) => `--confirm ${name}`);
        const { output } = await site.runInShell(`${printed} --yes ${confirmations.join(' ')}`);
        assert.match(output, /PINNED will not be deleted.* with tags n3/);
        const { streams } = await cluster.request<{ streams: string[] }>('STREAM.NAMES');
        assert.deepEqual(streams, ['LOG', 'MOVED', 'PINNED', 'SHARED']);

        const findAdvice = (name: string) =>
          new RegExp(`^ +(jetstream-backup restore .*--stream ${name} .*)`, 'm').exec(output)?.[1] ??
          assert.fail(output);
        // With a system context, the step itself omits a placement that no server matches.
        const { commands } = findStep(await site.readSteps(), /Restore MOVED and PINNED/);
        const pinned = commands.join('\n').replaceAll(/ --(stream|assume-lost) MOVED/g, '');
        await site.paste(pinned);
        await site.paste(findAdvice('MOVED').replace(/--config \S+/, '--tag n1'));
        const restored = await withClient(cluster.url, (_, jsm) =>
          Promise.all(Object.keys(tagsByStream).map((name) => jsm.streams.info(name))),
        );
        assert.deepEqual(
          restored.map(({ config, state }) => [config.placement?.tags, state.messages]),
          [tagsByStream.SHARED, undefined, ['n1']].map((tags) => [tags, 1]),
        );
      });
  });
}
