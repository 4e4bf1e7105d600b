import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import type { ConnectionSettings } from '../../../src/engine/model';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import type { ConfigurationPlan } from '../../../src/engine/jobs/configuration/plan/plan';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../support/engine/engineRun';
import { startNatsServer, withNatsServer } from '../../support/servers/natsServer';
import { createOperatorSetup } from '../../support/servers/operator';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';
import { tierSuffixFor } from '../../support/tiers';

for (const version of natsServerVersions) {
  describe(`the server identity check of a plan on nats-server ${version}${tierSuffixFor(version)}`, () => {
    const temp = useTempDir();
    const planNewStream = async (settings: ConnectionSettings): Promise<ConfigurationPlan> => {
      const source = temp('stream_NEW.json');
      writeFileSync(source, JSON.stringify({ name: 'NEW', subjects: ['new'] }));
      return (await finishRun((ctx) => planConfiguration({ settings, source, updateStreams: true }, ctx))).result;
    };
    const apply = async (settings: ConnectionSettings, plan: ConfigurationPlan) =>
      (await finishRun((ctx) => applyConfiguration({ settings, confirmed: [], undoFolder: temp('undo') }, plan, ctx)))
        .result;

    it('accepts the same server after a restart and rejects another server at the same address @quick', async () => {
      const storeDirectory = temp('store');
      const originalServer = await startNatsServer({ version, storeDirectory });
      const { port, url } = originalServer;
      const settings = plainSettings(url);
      const addStreams = (...names: string[]) =>
        withClient(url, async (_, jsm) => {
          for (const name of names) await jsm.streams.add({ name });
        });
      let setFolder: string;
      let plan, restorePlan;
      try {
        await addStreams('ORDERS', 'LOST');
        setFolder = (await runBackup(backupRequest(settings, temp('sets')))).result.directory ?? '';
        await deleteStream(url, 'LOST');
        plan = await planNewStream(settings);
        restorePlan = (
          await finishRun((ctx) => planRestore(restoreRequest(settings, setFolder, { streams: ['LOST'] }), ctx))
        ).result;
      } finally {
        await originalServer.stop();
      }
      await withNatsServer({ version, port }, async () => {
        await addStreams('ORDERS');
        const expectedError = { code: 'changedMeanwhile', message: /ORDERS/ };
        await assert.rejects(apply(settings, plan), expectedError);
        await assert.rejects(
          finishRun((ctx) => restore(restoreRequest(settings, setFolder), restorePlan, ctx)),
          expectedError,
        );
        assert.deepEqual(await withClient(url, (_, jsm) => jsm.streams.names().next()), ['ORDERS']);
      });
      await withNatsServer({ version, port, storeDirectory }, async () => {
        assert.equal((await apply(settings, plan)).applied.length, 1);
        const { streams } = (await finishRun((ctx) => restore(restoreRequest(settings, setFolder), restorePlan, ctx)))
          .result;
        assert.deepEqual(
          streams.map(({ name, outcome }) => [name, outcome]),
          [['LOST', 'restored']],
        );
      });
    });

    it("accepts the same server after the user's JWT was renewed", async () => {
      const operator = createOperatorSetup();
      await withNatsServer({ version, config: operator.config }, async ({ url }) => {
        const settings = () => {
          const { jwt, seed } = operator.createUser('app');
          return { ...plainSettings(url), credentials: { jwt, seed } };
        };
        assert.equal((await apply(settings(), await planNewStream(settings()))).applied.length, 1);
      });
    });
  });
}
