import assert from 'node:assert/strict';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { useTempDir } from '../../../support/disk/tempDir';
import { createContext } from '../../../support/engine/engineRun';
import { backUpStream, planReplace, readPayloads } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { startCluster } from '../../../support/servers/cluster';
import { startRelay } from '../../../support/servers/network/relay';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const runs = Number(process.env['JETSTREAM_TEST_LEADER_DEATHS'] ?? 4);

const scenarios = {
  returns: 'its server returns during the wait',
  canceled: 'the user cancels the wait',
  diesAfterDeletion: 'its server is killed only after the deletion',
  staysDown: 'its server stays down',
};

/** Returns the scenario of a run. A server that stays down is rare, because the cluster takes minutes to report it. */
function scenarioOf(run: number): keyof typeof scenarios {
  if (run % 16 === 6) return 'staysDown';
  if (run % 5 === 3) return 'diesAfterDeletion';
  return run % 7 === 1 ? 'canceled' : 'returns';
}

describe('a replace just after the leader dies', function () {
  this.timeout(10 * 60_000);
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  for (let run = 0; run < runs; run += 1) {
    const version = natsServerVersions[run % natsServerVersions.length] ?? '';
    const scenario = scenarioOf(run);

    it(`ends with the old or the new stream if ${scenarios[scenario]} (run ${run + 1}, nats-server ${version})`, async () => {
      const cluster = cleanUp(await startCluster({ version }), (each) => each.stop());
      const publish = (body: string) => withClient(cluster.url, (nc) => nc.jetstream().publish('orders', body));
      const { cluster: group } = await withClient(cluster.url, (_, jsm) =>
        jsm.streams.add({ name: 'ORDERS', subjects: ['orders'], num_replicas: 3 }),
      );
      await publish('in the backup');
      const source = await backUpStream(cluster.url, 'ORDERS', temp('sets'));
      await publish('only on the server');
      const leader = cluster.servers.find((_, index) => `n${index + 1}` === group?.leader);
      const survivor = cluster.servers.find((server) => server !== leader);
      assert.ok(leader && survivor);

      let isKilled = false;
      const killLeader = () => {
        isKilled = true;
        leader.signal('SIGKILL');
      };
      const killBeforeUpload = (bytes: Buffer) => {
        // The plan tests its permission with an empty request.
        if (!isKilled && /STREAM\.RESTORE\.ORDERS \S+ [1-9]/.test(bytes.toString())) killLeader();
        return 0;
      };
      const relay = cleanUp(await startRelay({ target: new URL(survivor.url).host, late: killBeforeUpload }), (each) =>
        each.cut(),
      );
      if (scenario !== 'diesAfterDeletion') killLeader();
      const { request, plan } = await planReplace(relay.url, 'ORDERS', { source, safetyFolder: temp('safe') });

      const cancellation = new AbortController();
      const log: string[] = [];
      let restart: Promise<unknown> | undefined;
      const { streams } = await restore(
        request,
        plan,
        createContext(cancellation.signal, (event) => {
          if (event.kind !== 'message') return;
          log.push(event.text);
          const isWaiting = event.text.startsWith(`Waiting for ${group?.leader}`);
          if (scenario === 'canceled' && isWaiting) cancellation.abort();
          if ((scenario === 'returns' && isWaiting) || (scenario === 'diesAfterDeletion' && event.level === 'error'))
            restart ??= leader.restart().then((server) => cleanUp(server, (each) => each.stop()));
        }),
      );
      await restart;

      const now = streams[0]?.replaced?.now ?? 'not planned';
      const allowed = {
        returns: ['replaced'],
        canceled: ['asItWas'],
        diesAfterDeletion: ['replaced', 'putBack'],
        // 2.9 places no stream on an offline server, so it cannot have three replicas.
        staysDown: [version.startsWith('2.9.') ? 'asItWas' : 'replaced'],
      };
      assert.ok(allowed[scenario].includes(now), JSON.stringify({ streams, log }, undefined, 2));
      assert.equal(
        log.some((text) => text.startsWith('Waiting for n')),
        scenario !== 'diesAfterDeletion',
      );
      assert.deepEqual(
        await eventually(() => readPayloads(survivor.url, 'ORDERS')),
        now === 'replaced' ? ['in the backup'] : ['in the backup', 'only on the server'],
      );
      assert.deepEqual((await findOperations(temp('safe'))).operations, []);
    });
  }
});
