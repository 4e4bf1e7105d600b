import assert from 'node:assert/strict';
import { InterestCluster } from '../../../support/application/interestCluster';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { useTool } from '../../../support/engine/useTool';
import { eventually } from '../../../support/eventually';
import { messagesPerStream } from '../../../support/servers/accountCluster';
import { startRelay } from '../../../support/servers/network/relay';
import { natsServerVersions } from '../../../support/servers/tools';
import { range } from '../../../support/streams/consumerClients';
import { writeContextFiles } from '../../../support/vscode/contextFiles';

const prod = ['--context', 'prod'];
const retryPattern = /assigned the restore of stream \S+ to a server that does not respond/;

describe('a restore that a cluster assigns to a crashed server', () => {
  const cleanUp = useCleanUp();
  const { run, folder } = useTool();

  /** Restores LOG, which had two messages. The cluster's choice is random, so a client acts as the other servers for the first request. */
  async function restoreAfterEmptyCreation(exitCode: number, newMessages: readonly string[]) {
    const cluster = cleanUp(await InterestCluster.start(natsServerVersions.at(-1) ?? ''), (each) => each.stop());
    const { client } = cluster;
    const create = async (payloads: readonly string[]) => {
      const reply = await cluster.request('STREAM.CREATE.LOG', { name: 'LOG', num_replicas: 3 });
      for (const payload of payloads) await eventually(() => client.jetstream().publish('LOG', payload));
      return JSON.stringify(reply);
    };
    await create(['first', 'second']);
    writeContextFiles(folder(), cluster.contexts);
    await run(0, 'backup', ...prod);
    await cluster.request('STREAM.DELETE.LOG');
    await cluster.server('n3').end();
    await cluster.request('STREAM.NAMES');
    client.subscribe('_JS.API.STREAM.RESTORE.LOG', {
      callback: (_, request) => void create(newMessages).then((reply) => request.respond(reply)),
    });
    await client.flush();
    let isDiverted = false;
    const hold = (bytes: Buffer) => {
      const index = isDiverted ? -1 : bytes.indexOf('PUB $JS.API.STREAM.RESTORE.LOG');
      if (index >= 0) bytes.write('PUB _', index);
      isDiverted ||= index >= 0;
      return undefined;
    };
    const relay = cleanUp(await startRelay({ target: new URL(cluster.url).host, hold }), (each) => each.cut());
    writeContextFiles(folder(), { prod: { url: relay.url } });
    const { log } = await run(exitCode, 'restore', 'latest', ...prod, '--yes');
    return { isRepeated: retryPattern.test(log), messages: await cluster.accounts.readMessageCount('LOG') };
  }

  it('is repeated if the other servers have created the stream empty @quick', async () => {
    assert.deepEqual(await restoreAfterEmptyCreation(0, []), { isRepeated: true, messages: 2 });
  });

  it('keeps the stream of the other servers if it has accepted a message', async () => {
    assert.deepEqual(await restoreAfterEmptyCreation(1, ['new']), { isRepeated: false, messages: 1 });
  });

  for (const state of ['missing', 'lost'] as const)
    for (const version of natsServerVersions.slice(state === 'lost' ? -2 : 0))
      it(`is repeated for ${state} streams on nats-server ${version} @versions`, async () => {
        const cluster = cleanUp(await InterestCluster.start(version), (each) => each.stop());
        const { accounts } = cluster;
        writeContextFiles(folder(), cluster.contexts);
        // Each request has a chance of one in three, so the chance that none of these has to be repeated is five in a million.
        const names = range(1, 30).map((number) => `S${number}`);
        for (const name of names) await accounts.createStream(name, ['n3']);
        await run(0, 'backup', ...prod);
        if (state === 'missing') for (const name of names) await cluster.request(`STREAM.DELETE.${name}`);
        await cluster.server('n3').stop();
        await cluster.request('STREAM.NAMES');

        const restored: string[] = [];
        let isRepeated = false;
        for (const name of names) {
          const flags = state === 'lost' ? ['--existing', 'replace', '--assume-lost', name, '--confirm', name] : [];
          const { log } = await run(
            0,
            'restore',
            'latest',
            ...prod,
            '--stream',
            name,
            '--replicas',
            '3',
            '--yes',
            ...flags,
          );
          restored.push(name);
          isRepeated = retryPattern.test(log);
          if (isRepeated) break;
        }
        assert.ok(isRepeated, 'No restore was repeated.');
        await cluster.restart('n3');
        await cluster.awaitReplicas(3, restored);
        await eventually(async () => {
          const replicas = await cluster.readReplicas('n3');
          for (const name of restored) assert.equal(replicas.get(name)?.messages, messagesPerStream, name);
        });
      });
});
