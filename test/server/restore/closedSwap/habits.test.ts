import assert from 'node:assert/strict';
import { AckPolicy, DeliverPolicy, RetentionPolicy } from 'nats';
import { habits, type DeclaringApplication } from '../../../support/application/declaringApplication';
import {
  backlog,
  declarableWorkerOf,
  describeServers,
  history,
  mergeCommand,
  swapServers,
  useSwapSite,
} from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

/** The cases of the full tier: for each habit, the servers and the stream on which it does the most harm. */
const mainCases: Record<string, string> = {
  [`merge ${newestV1Version} 1 interest only retries`]: '@versions',
  [`merge ${newestVersion} 3 limits declares its consumer again`]: '@versions',
  [`merge ${newestVersion} 1 workqueue declares its stream again`]: '@quick',
  [`repair ${newestV1Version} 3 limits`]: '@versions',
};
const tagOf = (...parts: unknown[]) => mainCases[parts.join(' ')] ?? '@matrix';

for (const { version, replicas } of swapServers) {
  describe(`an application that interferes at every step of a swap on ${describeServers(version, replicas)}`, () => {
    const site = useSwapSite(version, replicas);
    const worker = declarableWorkerOf(version, replicas);

    async function assertSurvives(app: DeclaringApplication, command: string[]) {
      const listRepeats = app.watchForRepeats(history);
      const { reached, ended } = site.startHeld(command, () => app.interfere());
      const { code, out, log } = await ended;
      assert.equal(code, 0, out + log);
      assert.ok(reached.has('in the middle of the upload'));
      await app.work(5);
      assert.deepEqual([await app.listUndelivered(backlog), listRepeats()], [[], []]);
      await site.assertOpen();
    }

    for (const retention of Object.values(RetentionPolicy)) {
      for (const habit of habits) {
        it(`gets every message of a merged ${retention} stream if it ${habit} ${tagOf('merge', version, replicas, retention, habit)}`, async () => {
          await site.loseBacklog({ retention }, habit === 'only retries' ? {} : worker);
          const app = await site.startApplication(habit);
          await app.work(5);
          await assertSurvives(app, mergeCommand);
        });
      }

      it(`gets every message of a missing ${retention} stream that repair restores ${tagOf('repair', version, replicas, retention)}`, async () => {
        await site.loseBacklog({ retention }, worker);
        await deleteStream(site.url(), 'ORDERS');
        await assertSurvives(await site.startApplication('declares its consumer again'), [
          'repair',
          '--stream',
          'ORDERS',
        ]);
      });
    }
  });
}

describe('a plain restore', () => {
  const site = useSwapSite(newestVersion, 1);

  for (const [end, policy] of [
    ['beginning', DeliverPolicy.All],
    ['end', DeliverPolicy.New],
  ] as const) {
    it(`reports a consumer that has started again from the ${end}`, async () => {
      await site.loseBacklog();
      await deleteStream(site.url(), 'ORDERS');
      const restart = () =>
        withClient(site.url(), async (nc, jsm) => {
          await jsm.consumers.delete('ORDERS', 'worker');
          await jsm.consumers.add('ORDERS', {
            durable_name: 'worker',
            ack_policy: AckPolicy.Explicit,
            deliver_policy: policy,
          });
          for (let count = 0; count < 30; count += 1) await nc.jetstream().publish('ORDERS.new');
          const worker = await nc.jetstream().consumers.get('ORDERS', 'worker');
          for await (const message of await worker.fetch({ max_messages: 30 })) message.ack();
        });
      const { code, out } = await site.startHeld(['restore'], (step) =>
        step === 'before the comparison' ? restart() : undefined,
      ).ended;
      assert.equal(code, 3, out);
      assert.match(out, new RegExp(`consumer worker: start is the ${end} of the stream`));
    });
  }
});

describe('a consumer with the deliver policy new that is declared on a cluster of nats-server 2.10.29', () => {
  const site = useSwapSite('2.10.29', 3);

  for (const retention of [RetentionPolicy.Limits, RetentionPolicy.Interest]) {
    it(`gets the backlog of a repaired ${retention} stream unless the result reports it`, async () => {
      await site.loseBacklog({ retention });
      await deleteStream(site.url(), 'ORDERS');
      const app = await site.startApplication('declares its consumer again');
      const { code, out, log } = await site.startHeld(['repair', '--stream', 'ORDERS'], () => app.interfere()).ended;
      assert.match(out, /Stop the applications that use ORDERS first, .* skips or repeats messages/);
      if (code === 0) assert.deepEqual(await app.listUndelivered(backlog), []);
      else assert.match(out, /ORDERS: (consumer worker|messages is 0 instead of 10)/, out + log);
      await site.assertOpen();
    });
  }
});

for (const [version, resetStep] of [
  ['2.10.29', 'before the comparison'],
  [newestV1Version, 'before the replication'],
] as const) {
  describe(`a repair on ${describeServers(version, 3)}`, () => {
    const site = useSwapSite(version, 3);

    it(`uploads a stream again if its consumer is reset ${resetStep}`, async () => {
      await site.loseBacklog({}, { deliver_policy: DeliverPolicy.All });
      await deleteStream(site.url(), 'ORDERS');
      const reset = () =>
        withClient(site.url(), async (_, jsm) => {
          const { config } = await eventually(() => jsm.consumers.info('ORDERS', 'worker'));
          await jsm.consumers.delete('ORDERS', 'worker');
          await jsm.consumers.add('ORDERS', config);
        });
      const { code, out, log } = await site.startHeld(['repair', '--stream', 'ORDERS'], (step) =>
        step === resetStep ? reset() : undefined,
      ).ended;
      assert.equal(code, 0, out + log);
      assert.match(out, /It was uploaded again/);
      const app = await site.startApplication('only retries');
      assert.deepEqual([await app.listUndelivered(backlog), app.deliveries[0]], [[], backlog[0]]);
      await site.assertOpen();
    });
  });
}
