import assert from 'node:assert/strict';
import { commands, workspace } from 'vscode';
import type { RemovePeerResult, ScaleReplicasResult, StepDownResult } from '../../../src/extension/api';
import { eventually } from '../../support/eventually';
import { AccountCluster, messagesPerStream } from '../../support/servers/accountCluster';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';

describe('the cluster commands @quick', () => {
  let cluster: AccountCluster;
  before(async () => {
    cluster = await AccountCluster.start(natsServerVersions.at(-1) ?? '');
    const url = cluster.cluster.servers.map((server) => server.url).join(',');
    writeContext('app', { url });
    writeContext('sys', { url, user: 'sys', password: 'sys' });
    writeContext('billing', { url, user: 'billing', password: 'billing' });
    await cluster.createStream('ORDERS', ['n3']);
    await workspace.getConfiguration('jetstream').update('protectedContexts', ['billing'], true);
  });
  after(async () => {
    await workspace.getConfiguration('jetstream').update('protectedContexts', undefined, true);
    await cluster.stop();
  });

  const context = 'app';
  const run = async <T>(command: string, options: object) =>
    await commands.executeCommand<T>(`jetstream.${command}`, { context, ...options });
  const matchesRejection = (code: string, option: string) => (error: unknown) => {
    const { code: actualCode, option: actualOption } = error as { code: string; option?: string };
    assert.deepEqual([actualCode, actualOption], [code, option], String(error));
    return true;
  };

  it('scale a stream up, and scale it down only if its name is confirmed', async () => {
    const { streams } = await run<ScaleReplicasResult>('scaleReplicas', { stream: 'ORDERS', replicas: 3 });
    assert.deepEqual(streams, [{ name: 'ORDERS', outcome: 'current', replicas: 3, current: 3 }]);
    const scaleDownOptions = { stream: 'ORDERS', replicas: 1 };
    await assert.rejects(run('scaleReplicas', scaleDownOptions), matchesRejection('confirmationRequired', 'confirm'));
    const { from, to } = await run<StepDownResult>('stepDown', { stream: 'ORDERS', peer: 'n3' }).catch(() =>
      // If n3 is already the leader, the request fails, so retry without a preferred peer.
      run<StepDownResult>('stepDown', { stream: 'ORDERS' }),
    );
    assert.notEqual(to, undefined, from);
    const scaled = await run<ScaleReplicasResult>('scaleReplicas', { ...scaleDownOptions, confirm: 'ORDERS' });
    assert.deepEqual(scaled.streams, [{ name: 'ORDERS', outcome: 'current', replicas: 1, current: 1 }]);
    assert.equal(await cluster.readMessageCount('ORDERS'), messagesPerStream);
  });

  it('remove a server only if it is offline and the caller confirms the streams at risk @full', async () => {
    const peer = (await cluster.assess()).streams[0]?.leader ?? '';
    await assert.rejects(run('removePeer', { peer }), matchesRejection('confirmationRequired', 'confirm'));
    await assert.rejects(
      run('removePeer', { peer, confirm: peer }),
      matchesRejection('invalidOption', 'systemContext'),
    );
    const removal = { peer, confirm: peer, systemContext: 'sys' };
    await assert.rejects(run('removePeer', removal), matchesRejection('notSupported', 'force'));

    const bills = { name: 'BILLS', num_replicas: 1, placement: { cluster: '', tags: [peer] } };
    await withClient(cluster.cluster.url, (_, jsm) => jsm.streams.add(bills), { user: 'billing', pass: 'billing' });
    await cluster.server(peer).stop();
    await eventually(() =>
      assert.rejects(run('removePeer', removal), matchesRejection('confirmationRequired', 'atStake')),
    );
    await assert.rejects(
      run('removePeer', { ...removal, atStake: 1 }),
      matchesRejection('confirmationRequired', 'unseen'),
    );
    const all = { ...removal, contexts: 'billing', atStake: 2 };
    await assert.rejects(run('removePeer', all), matchesRejection('confirmationRequired', 'confirmContext'));
    const { streams } = await run<RemovePeerResult>('removePeer', { ...all, confirmContext: 'billing' });
    assert.deepEqual(
      streams.map(({ name, outcome }) => [name, outcome]),
      [['ORDERS', 'empty']],
    );
  });
});
