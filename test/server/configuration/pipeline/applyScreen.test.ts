import assert from 'node:assert/strict';
import { answerOnTerminal } from '../../../support/cli/answerOnTerminal';
import { useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { withClient } from '../../../support/streams/sampleStreams';

describe('apply on a terminal of 80 columns and 24 rows', () => {
  const tool = useToolWithServer();
  const writeStreams = (count: number, fields: (index: number) => object) => {
    for (let index = 0; index < count; index += 1)
      tool.write({ [`s${index}.json`]: { name: `ORDERS_${index}`, subjects: [`orders.${index}`], ...fields(index) } });
  };
  const readRows = async (answer: string) =>
    (await answerOnTerminal(tool, ['apply', 'nats', '--update-streams', '--directory', 'backups'], { '[y/N]': answer }))
      .rows;
  before(function () {
    if (process.platform !== 'linux') this.skip();
  });

  it('fits the creation and the update of six streams with their consumers', async () => {
    for (const days of [1, 10]) {
      writeStreams(6, (index) => ({ max_age: (days + index) * 864e11, max_bytes: days * 2 ** 20 }));
      for (let index = 0; index < 6; index += 1)
        tool.write({
          [`s${index}_consumer_mail.json`]: { durable_name: 'mail', ack_policy: 'explicit', max_deliver: days },
        });
      const rows = await readRows('y');
      assert.ok(rows.length < 24, rows.join('\n'));
      assert.match(rows.join('\n'), /ORDERS_5 .*max_age[^]*of 12 configurations/);
    }
  });

  it('fits the recreation of six streams', async () => {
    writeStreams(6, () => ({}));
    await tool.apply(0);
    writeStreams(6, () => ({ retention: 'workqueue' }));
    const confirm = Array.from({ length: 6 }, (_, index) => `--confirm=ORDERS_${index}`);
    const args = ['apply', 'nats', '--update-streams', '--recreate', '--safety-directory', tool.folder(), ...confirm];
    const { rows } = await answerOnTerminal(tool, args, { '[y/N]': 'y' });
    assert.ok(rows.length < 24, rows.join('\n'));
    assert.match(rows.join('\n'), /^Restart the clients[^]*^Their safety backups[^]*updated 6 of 6/m);
  });

  it('has the target, the totals and the cautions of 300 streams next to the prompt', async () => {
    writeStreams(3, () => ({}));
    await tool.apply(0);
    await withClient(tool.url(), (nc) => Promise.all([1, 2, 3].map(() => nc.jetstream().publish('orders.0'))));
    writeStreams(300, (index) => ({ subjects: [`moved.${index}`], max_msgs: 1 }));
    const screen = (await readRows('n')).slice(-24).join('\n');
    assert.match(
      screen.replaceAll(/\s+/g, ' '),
      /for prod .*update 3, create 297.*no longer stores.*deletes up to 2 messages of ORDERS_0/,
    );
  });
});
