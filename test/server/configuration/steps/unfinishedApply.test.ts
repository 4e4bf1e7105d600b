import assert from 'node:assert/strict';
import { groupRisks, type RecoveryReport } from '../../../../src/engine';
import { withApplyMark } from '../../../../src/engine/config/fields/marks';
import { useLossSite } from '../../../support/cli/useLossSite';
import { useTool } from '../../../support/engine/useTool';
import { withNatsServer } from '../../../support/servers/natsServer';
import { newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

describe('a stream that an unfinished apply has paused', () => {
  const tool = useTool();

  it('needs action in an assessment until it has its subjects again and no mark @quick', () =>
    withNatsServer({ version: newestVersion }, async ({ url }) => {
      const config = { name: 'JOBS', subjects: ['jobs.>'] };
      const target = ['--server', url, '--name', 'prod'];
      await withClient(url, (_, jsm) => jsm.streams.add(withApplyMark(config, ['subjects'])));
      await tool.run(0, 'backup', ...target);
      assert.match(
        (await tool.run(8, 'assess', ...target)).out,
        /JOBS +rejects publishers +1 of 1[^]*because an apply/,
      );
      await withClient(url, (_, jsm) => jsm.streams.update('JOBS', config));
      assert.match((await tool.run(8, 'assess', ...target)).out, /JOBS +unfinished apply/);
      await withClient(url, (_, jsm) => jsm.streams.update('JOBS', { metadata: {} }));
      await tool.run(0, 'assess', ...target);
    }));
});

describe('an apply that is killed during its steps, while its stream accepts messages', () => {
  const site = useLossSite();

  it('needs action in an assessment until the same files are applied again', async () => {
    await site.startServer({ version: newestVersion });
    await withClient(site.url(), (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    const runKilled = await site.selectLink();
    site.write({
      'stream_JOBS.json': { name: 'JOBS', retention: 'interest', mirror: { name: 'ORDERS' } },
      'stream_JOBS_consumer_worker.json': { durable_name: 'worker', ack_policy: 'explicit' },
    });
    await runKilled(/CONSUMER\.(DURABLE\.)?CREATE/, 'apply', 'nats', '--yes');
    await site.run(0, 'backup');
    const output = await site.print(8, 'assess');
    assert.match(output, /JOBS +unfinished apply +1 of 1/);
    assert.match(output, /An apply to stream JOBS .*temporary values for retention.*apply the same files again/);
    const report = (await site.runWithJson<RecoveryReport>(8, 'assess')).result;
    const { notes, healthy } = groupRisks(report);
    assert.deepEqual(
      [notes, healthy].map((group) => group.map(({ stream }) => stream)),
      [['JOBS'], ['ORDERS']],
    );
    await site.apply(0);
    await site.run(0, 'assess');
  });
});
