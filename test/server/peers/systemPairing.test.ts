import assert from 'node:assert/strict';
import { planStreamRemoval } from '../../../src/engine/jobs/recovery/peers/planStreamRemoval';
import { removePeer } from '../../../src/engine/jobs/recovery/peers/removePeer';
import { removeServer } from '../../../src/engine/jobs/recovery/peers/removeServer';
import { stepDown } from '../../../src/engine/jobs/recovery/peers/stepDown';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import type { ConnectionSettings } from '../../../src/engine/model';
import { finishRun } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { AccountCluster } from '../../support/servers/accountCluster';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;
const serverMismatchError = {
  code: 'invalidOption',
  option: 'systemContext',
  message: /does not reach the same servers/,
};
const toAccountContexts = (...settingsList: ConnectionSettings[]) => settingsList.map((settings) => ({ settings }));

for (const version of natsServerVersions) {
  describe(`two clusters of nats-server ${version} with the same server and account names`, () => {
    let prod: AccountCluster;
    let staging: AccountCluster;
    before(async () => {
      prod = await AccountCluster.start(version);
      staging = await AccountCluster.start(version);
      for (const cluster of [prod, staging]) {
        await cluster.createStream('ORDERS', ['n3']);
        await cluster.createStream('PAIR', ['n1', 'any']);
      }
    });
    after(async () => {
      await prod.stop();
      await staging.stop();
    });

    const assertStagingUnchanged = async () => assert.equal((await staging.assess()).quorumOfMeta?.size, 3);

    it('rejects a step-down of the meta leader through the system context of the other cluster', async () => {
      const request = { settings: prod.settings, systemSettings: staging.systemSettings };
      await assert.rejects(stepDown(request, neverAborted), serverMismatchError);
    });

    it('rejects a forced removal plan with the system context of the other cluster', async () => {
      await assert.rejects(
        prod.planRemoval('n3', { force: true, systemSettings: staging.systemSettings }),
        serverMismatchError,
      );
    });

    it('rejects a context of the other cluster as an additional account', async () => {
      const planned = prod.planRemoval('n3', { force: true, others: toAccountContexts(staging.billingSettings) });
      await assert.rejects(planned, { code: 'invalidOption', option: 'contexts' });
    });

    it('removes no server if the system context reaches the other cluster after planning', async () => {
      const plan = await prod.planRemoval('n3', { force: true });
      const request = { settings: prod.settings, systemSettings: staging.systemSettings, plan };
      await assert.rejects(
        finishRun((ctx) => removeServer(request, ctx)),
        serverMismatchError,
      );
      await assertStagingUnchanged();
    });

    it('removes no server if both contexts reach the other cluster after planning', async () => {
      const plan = await prod.planRemoval('n3', { force: true });
      const request = { settings: staging.settings, systemSettings: staging.systemSettings, plan };
      const changedSincePlanError = { code: 'changedMeanwhile' };
      await assert.rejects(staging.planRemoval('n3', { force: true, confirmed: plan }), changedSincePlanError);
      await assert.rejects(
        finishRun((ctx) => removeServer(request, ctx)),
        changedSincePlanError,
      );
      await assertStagingUnchanged();
    });

    it('removes no peer from a stream of the same name on the other cluster', async () => {
      const streams = planStreamRemoval(await prod.assess(), { streams: ['PAIR'], peer: 'n1', force: true });
      const { result } = await finishRun((ctx) => removePeer({ settings: staging.settings, peer: 'n1', streams }, ctx));
      assert.equal(result.streams[0]?.error?.code, 'changedMeanwhile', JSON.stringify(result));
    });

    describe('after one cluster has lost n3', () => {
      before(async () => {
        const bills = { name: 'BILLS', num_replicas: 1, placement: { cluster: '', tags: ['n3'] } };
        await withClient(prod.cluster.url, (_, jsm) => jsm.streams.add(bills), { user: 'billing', pass: 'billing' });
        await prod.server('n3').end();
        await eventually(() => prod.planRemoval('n3'));
      });

      it('reports a stream as lost even if the system context connects to a cluster where a stream of that name is healthy', async () => {
        const request = { settings: prod.settings, systemSettings: staging.systemSettings };
        const { result } = await finishRun((ctx) => assessRecovery(request, ctx));
        assert.equal(result.streams.find(({ name }) => name === 'ORDERS')?.verdict, 'noWayBack');
        assert.match(result.notKnown.join(), serverMismatchError.message);
      });

      it('still warns about another account if two contexts belong to the same account', async () => {
        const plan = await prod.planRemoval('n3', {
          others: toAccountContexts({ ...prod.settings, context: 'second' }),
        });
        assert.match(plan.notSeen.join(), /account BILLING cannot be seen/);
        assert.equal(plan.atStake.filter(({ name }) => name === 'ORDERS').length, 1);
      });

      it("lists another account's streams at risk, instead of warning that they are unknown, if a context for that account is given", async () => {
        const plan = await prod.planRemoval('n3', { others: toAccountContexts(prod.billingSettings) });
        assert.deepEqual(plan.notSeen, []);
        assert.ok(plan.atStake.some(({ context, name }) => context === 'billing' && name === 'BILLS'));
      });

      it('rejects a confirmed plan if the accounts at risk have changed', async () => {
        const confirmed = { ...(await prod.planRemoval('n3')), notSeen: [] };
        await assert.rejects(prod.planRemoval('n3', { confirmed }), { code: 'changedMeanwhile' });
      });
    });
  });
}
