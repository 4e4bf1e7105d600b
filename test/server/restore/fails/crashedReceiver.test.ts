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

  it('is repeated if the other servers have created the stream empty', async () => {
    assert.deepEqual(await restoreAfterEmptyCreation(0, []), { isRepeated: true, messages: 2 });
  });

  it('keeps the stream of the other servers if it has accepted a message', async () => {
    assert.deepEqual(await restoreAfterEmptyCreation(1, ['new']), { isRepeated: false, messages: 1 });
  });

  const restore = ['restore', 'latest', ...prod, '--replicas', '3', '--yes'];

  /** Backs up streams whose only replica is on n3, and stops that server. */
  async function loseServer(
    version: string,
    names: readonly string[],
    state: 'missing' | 'lost',
  ): Promise<InterestCluster> {
    const cluster = cleanUp(await InterestCluster.start(version), (each) => each.stop());
    writeContextFiles(folder(), cluster.contexts);
    for (const name of names) await cluster.accounts.createStream(name, ['n3']);
    await run(0, 'backup', ...prod);
    if (state === 'missing') for (const name of names) await cluster.request(`STREAM.DELETE.${name}`);
    await cluster.server('n3').stop();
    await cluster.request('STREAM.NAMES');
    return cluster;
  }

  async function assertCompleteAfterReturn(cluster: InterestCluster, names: string[]): Promise<void> {
    await cluster.restart('n3');
    await cluster.awaitReplicas(3, names);
    await eventually(async () => {
      const replicas = await cluster.readReplicas('n3');
      for (const name of names) assert.equal(replicas.get(name)?.messages, messagesPerStream, name);
    });
  }

  for (const version of natsServerVersions)
    it(`is repeated for a missing stream on nats-server ${version} @versions`, async () => {
      // Each request has a chance of one in three, so the chance that none of these goes to n3 is five in a million.
      const names = range(1, 30).map((number) => `S${number}`);
      const cluster = await loseServer(version, names, 'missing');
      for (const [index, name] of names.entries()) {
        const { log } = await run(0, ...restore, '--stream', name);
        if (retryPattern.test(log)) return await assertCompleteAfterReturn(cluster, names.slice(0, index + 1));
      }
      assert.fail('No restore was repeated.');
    });

  // A lost stream takes too long to replace one after another until a request goes to n3.
  for (const version of natsServerVersions.slice(-2))
    it(`replaces lost streams, whichever server receives them, on nats-server ${version} @versions`, async () => {
      const names = range(1, 4).map((number) => `S${number}`);
      const cluster = await loseServer(version, names, 'lost');
      const approvals = names.flatMap((name) => ['--assume-lost', name, '--confirm', name]);
      await run(0, ...restore, '--existing', 'replace', ...approvals);
      await assertCompleteAfterReturn(cluster, names);
    });
});
