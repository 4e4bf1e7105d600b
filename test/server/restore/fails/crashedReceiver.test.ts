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

  describe('after the other servers have created the stream @quick', () => {
    let cluster: InterestCluster;
    before(async () => {
      cluster = await InterestCluster.start(natsServerVersions.at(-1) ?? '');
    });
    after(() => cluster.stop());

    it('is repeated only if that stream has no message', async () => {
      const { accounts, client } = cluster;
      const names = ['EMPTY', 'USED'];
      for (const name of names) {
        await cluster.request(`STREAM.CREATE.${name}`, { name, num_replicas: 3 });
        for (const payload of ['first', 'second']) await eventually(() => client.jetstream().publish(name, payload));
      }
      writeContextFiles(folder(), cluster.contexts);
      await run(0, 'backup', ...prod);
      for (const name of names) await cluster.request(`STREAM.DELETE.${name}`);
      await cluster.server('n3').end();
      await cluster.request('STREAM.NAMES');
      // The cluster's choice is random, so this client receives each first request, and does what the other servers would.
      const createInstead = async (name: string, inbox: string) => {
        const reply = await cluster.request(`STREAM.CREATE.${name}`, { name, num_replicas: 3 });
        if (name === 'USED') await eventually(() => client.jetstream().publish(name, 'new'));
        client.publish(inbox, JSON.stringify(reply));
      };
      client.subscribe('_JS.API.STREAM.RESTORE.*', {
        callback: (_, { subject, reply = '' }) => void createInstead(subject.split('.').at(-1) ?? '', reply),
      });
      await client.flush();
      const pending = new Set(names);
      const hold = (bytes: Buffer) => {
        for (const { index, 1: name = '' } of bytes.toString('latin1').matchAll(/PUB \$JS.API.STREAM.RESTORE.(\w+)/g))
          if (pending.delete(name)) bytes.write('_', index + 'PUB '.length);
        return undefined;
      };
      const relay = cleanUp(await startRelay({ target: new URL(cluster.url).host, hold }), (each) => each.cut());
      writeContextFiles(folder(), { prod: { url: relay.url } });

      const { log } = await run(3, 'restore', 'latest', ...prod, '--yes');
      assert.match(log, retryPattern);
      assert.deepEqual(await Promise.all(names.map((name) => accounts.readMessageCount(name))), [2, 1]);
    });
  });

  for (const state of ['missing', 'lost'] as const)
    for (const version of natsServerVersions.slice(state === 'lost' ? -2 : 0))
      it(`is repeated for ${state} streams on nats-server ${version} @versions`, async () => {
        const cluster = cleanUp(await InterestCluster.start(version), (each) => each.stop());
        const { accounts } = cluster;
        writeContextFiles(folder(), cluster.contexts);
        // Each request has a chance of one in three.
        const names = range(1, state === 'lost' ? 4 : 8).map((number) => `S${number}`);
        for (const name of names) await accounts.createStream(name, ['n3']);
        await run(0, 'backup', ...prod);
        if (state === 'missing') for (const name of names) await cluster.request(`STREAM.DELETE.${name}`);
        await cluster.server('n3').stop();
        await cluster.request('STREAM.NAMES');

        const approvals = names.flatMap((name) => ['--assume-lost', name, '--confirm', name]);
        const flags = state === 'lost' ? ['--existing', 'replace', ...approvals] : [];
        await run(0, 'restore', 'latest', ...prod, '--replicas', '3', '--yes', ...flags);
        await cluster.restart('n3');
        await cluster.awaitReplicas(3, names);
        await eventually(async () => {
          const replicas = await cluster.readReplicas('n3');
          for (const name of names) assert.equal(replicas.get(name)?.messages, messagesPerStream, name);
        });
      });
});
