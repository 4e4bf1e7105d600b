import assert from 'node:assert/strict';
import { answerOnTerminal } from '../../../support/cli/answerOnTerminal';
import { useToolWithServer } from '../../../support/cli/useConfigurationTool';

describe('a warning of apply', () => {
  const tool = useToolWithServer();
  const { write, apply, runWithJson } = tool;
  const orders = { name: 'ORDERS', subjects: ['orders.*'] };
  const overruled = { 'orders.json': orders, 'info.json': { config: { ...orders, max_msgs: 5 }, state: {} } };

  it('is printed once for a file, with or without a plan', async () => {
    write(overruled);
    for (const out of [await apply(0), await apply(0)])
      assert.equal(out.match(/info\.json is ignored/g)?.length, 1, out);
  });

  it('is in the JSON result although the plan has shown it', async () => {
    write(overruled);
    assert.match((await runWithJson(0, 'apply', 'nats', '--yes')).details.join(), /info\.json is ignored/);
  });

  it('is printed once in a long plan that ends with a summary', async function () {
    if (process.platform !== 'linux') this.skip();
    const names = ['A', 'B', 'C', 'D', 'E', 'F', 'G', 'H'];
    const writeStreams = (token: string) =>
      write(Object.fromEntries(names.map((name) => [`${name}.json`, { name, subjects: [`${name}.${token}`] }])));
    writeStreams('old');
    await apply(0);
    writeStreams('new');
    const { screen } = await answerOnTerminal(tool, ['apply', 'nats', '--update-streams'], { '[y/N]': 'y' });
    assert.match(screen, /In total/);
    assert.deepEqual(screen.match(/(?<=published to )\w(?=\.old)/g)?.sort(), names);
  });
});
