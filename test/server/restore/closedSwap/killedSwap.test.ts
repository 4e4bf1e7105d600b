import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import {
  backlog,
  declarableWorkerOf,
  describeServers,
  history,
  mergeCommand,
  swapServers,
  swapSteps,
  useSwapSite,
  type SwapStep,
} from '../../../support/application/useSwapSite';
import { newestV1Version } from '../../../support/servers/tools';
import { deleteStream } from '../../../support/streams/sampleStreams';

for (const { version, replicas } of swapServers) {
  describe(`a swap that is killed on ${describeServers(version, replicas)}`, () => {
    const site = useSwapSite(version, replicas);
    const worker = declarableWorkerOf(version, replicas);
    const steps = (Object.keys(swapSteps) as SwapStep[]).filter(
      (step) => !/retention|hold|sweep/.test(step) && (replicas > 1 || step !== 'before the replication'),
    );
    const tagOf = (step: SwapStep) =>
      (replicas === 1 ? version === newestV1Version : step === 'in the middle of the upload') ? '' : ' @matrix';

    for (const step of steps) {
      it(`${step} of a merge is finished by the next repair, and loses no message${tagOf(step)}`, async () => {
        await site.loseBacklog({ retention: RetentionPolicy.Interest }, worker);
        const app = await site.startApplication('declares its stream again');
        await app.work(5);
        const listRepeats = app.watchForRepeats(history);
        await site.kill(mergeCommand, step);
        await app.interfere();
        await site.run(0, 'repair');
        await app.work(5);
        assert.deepEqual([await app.listUndelivered(backlog), listRepeats()], [[], []]);
        await site.assertOpen();
      });
    }

    for (const step of ['in the middle of the upload', 'after the comparison'] as const) {
      it(`${step} of a missing stream is finished by the same command${tagOf(step)}`, async () => {
        await site.loseBacklog({ retention: RetentionPolicy.Interest }, worker);
        await deleteStream(site.url(), 'ORDERS');
        const command = ['repair', '--stream', 'ORDERS'];
        await site.kill(command, step);
        const app = await site.startApplication('declares its stream again');
        await app.interfere();
        assert.deepEqual(app.ledger.acknowledged, []);
        await site.tool.run(0, ...command, ...site.target(), '--yes');
        await app.work(5);
        assert.deepEqual(await app.listUndelivered(backlog), []);
        await site.assertOpen();
      });
    }
  });
}
