import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { fenceNameOf } from '../../../../src/engine/util/fenceName';
import { backlog, history, mergeCommand, useSwapSite, type SwapStep } from '../../../support/application/useSwapSite';
import { answerOnTerminal } from '../../../support/cli/answerOnTerminal';
import { readPayloads } from '../../../support/engine/replaceRun';
import { newestV1Version } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

describe('a swap that another process finds unfinished', () => {
  const site = useSwapSite(newestV1Version, 1);
  const { tool } = site;
  /** The flags with which the tool keeps its record where the other runs do not find it. */
  const onOtherMachine = () => ['--safety-directory', tool.folder('other')];
  const readOrders = () => readPayloads(site.url(), 'ORDERS');
  const readAccount = () =>
    withClient(site.url(), async (_, jsm) =>
      (await jsm.streams.list().next()).map(({ config, state }) => ({ config, state })),
    );
  beforeEach(() => site.loseBacklog());

  /** Runs a merge, and runs `work` while the merge is held at a step. */
  async function whileHeld(step: SwapStep, work: (signal: (name: NodeJS.Signals) => void) => Promise<void>) {
    let working: Promise<void> | undefined;
    const { child, ended } = site.start(mergeCommand, (reached) =>
      reached === step ? (working = work((name) => child.kill(name))).catch(() => child.kill('SIGKILL')) : undefined,
    );
    const result = await ended;
    await (working ?? assert.fail(result.out + result.log));
    return result;
  }

  it('makes status offer only a repair on a terminal', async function () {
    if (process.platform !== 'linux') this.skip();
    await site.kill(mergeCommand, 'before the upload');
    const { screen } = await answerOnTerminal(tool, ['status', ...site.location()], {});
    assert.deepEqual(screen.match(/jetstream-backup \w+/g), ['jetstream-backup repair'], screen);
    await site.run(0, 'repair', '--confirm', '*');
    await tool.run(0, 'status', ...site.location());
  });

  it('makes status exit with 3 until its record is dismissed, which frees the name', async () => {
    await site.kill(mergeCommand, 'before the upload');
    const { out } = await tool.run(3, 'status', ...site.location());
    for (const resolution of ['finish', 'roll-back', 'dismiss'])
      assert.match(out, new RegExp(`--resolve ${resolution}`));
    await site.run(0, 'restore', '--resolve', 'dismiss');
    assert.deepEqual(await site.listStreams(), []);
    await tool.run(0, 'status', ...site.location());
  });

  it('makes status exit with 3 if its record is in the specified safety folder, and print a repair that finds it', async () => {
    await site.kill([...mergeCommand, ...onOtherMachine()], 'before the upload');
    const { out } = await tool.run(3, 'status', ...site.location(), ...onOtherMachine());
    assert.match(out, /jetstream-backup repair .*--safety-directory \S+other/);
    await site.run(0, 'repair', '--confirm', '*', ...onOtherMachine());
    await tool.run(0, 'status', ...site.location(), ...onOtherMachine());
  });

  it('cannot be dismissed while its upload is closed', async () => {
    await site.kill(mergeCommand, 'before the comparison');
    await site.run(1, 'restore', '--resolve', 'dismiss');
    await site.run(0, 'restore', '--resolve', 'roll-back');
    assert.deepEqual(await readOrders(), history);
    await site.assertOpen();
  });

  it('has a fence that no backup, export, drift report or assessment shows', async () => {
    await tool.run(0, 'export', 'config', ...site.target());
    await site.kill(mergeCommand, 'before the fence is deleted');
    assert.deepEqual(await site.listStreams(), ['ORDERS', fenceNameOf('ORDERS')]);
    for (const command of [
      ['drift', 'config'],
      ['export', 'config'],
      ['backup'],
      ['backup', '--stream', '*'],
      ['assess'],
    ])
      assert.doesNotMatch((await tool.runUnchecked(...command, ...site.target(), '--json')).out, /FENCE|"error"/);
    assert.doesNotMatch(readdirSync(tool.folder(), { recursive: true }).join(), /FENCE/i);
  });

  it('does not keep a plain restore from bringing the stream back', async () => {
    await site.kill([...mergeCommand, ...onOtherMachine()], 'before the upload');
    assert.match((await site.run(0, 'restore')).out, /Its safety backup is \S+other/);
    await site.assertOpen();
  });

  for (const [step, payloads] of [
    ['before the deletion', history],
    ['after the comparison', [...history, ...backlog]],
    ['before the fence is deleted', [...history, ...backlog]],
  ] as const) {
    it(`is reopened without its record if it was killed ${step}`, async () => {
      await site.kill([...mergeCommand, ...onOtherMachine()], step);
      await site.run(0, 'restore', '--resolve', 'roll-back');
      assert.deepEqual(await readOrders(), payloads);
      await site.assertOpen();
    });
  }

  for (const step of ['before the upload', 'before the comparison'] as const) {
    it(`stays unchanged without its record if it was killed ${step}${step === 'before the upload' ? ' @quick' : ''}`, async () => {
      await site.kill([...mergeCommand, ...onOtherMachine()], step);
      const before = await readAccount();
      assert.match((await site.run(3, 'repair', '--stream', 'ORDERS')).out, /Its safety backup is \S+other/);
      assert.deepEqual(await readAccount(), before);
      await site.run(0, 'repair', ...onOtherMachine());
      assert.deepEqual(await readOrders(), [...history, ...backlog]);
      await site.assertOpen();
    });
  }

  it('is not reopened if its verified upload has lost messages since', async () => {
    await site.kill([...mergeCommand, ...onOtherMachine()], 'after the comparison');
    await withClient(site.url(), (_, jsm) => jsm.streams.deleteMessage('ORDERS', 3));
    await site.run(3, 'repair');
    assert.notDeepEqual((await site.readInfo()).config.subjects, ['ORDERS.*']);
  });

  it('names its safety backup if a client has recreated the stream behind the lowered fence', async () => {
    await site.kill([...mergeCommand, ...onOtherMachine()], 'before the opening');
    await deleteStream(site.url(), 'ORDERS');
    await withClient(site.url(), (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['ORDERS.*'] }));
    const before = await readAccount();
    const { out } = await site.run(3, 'restore', '--resolve', 'finish');
    assert.match(out, /Stream ORDERS may lack messages.* Its safety backup is \S+other/);
    assert.deepEqual(await readAccount(), before);
    await site.run(0, 'repair', ...onOtherMachine());
    assert.deepEqual(await readOrders(), [...history, ...backlog]);
    await site.assertOpen();
  });

  it('is repaired again without its record if it was restoring a missing stream', async () => {
    await withClient(site.url(), (_, jsm) => jsm.streams.update('ORDERS', { retention: 'interest' } as object));
    await withClient(site.url(), (nc) => nc.jetstream().publish('ORDERS.new', 'job'));
    await tool.run(0, 'backup', ...site.target(), '--expect-resets', 'ORDERS');
    await deleteStream(site.url(), 'ORDERS');
    await site.kill(['repair', '--stream', 'ORDERS', ...onOtherMachine()], 'before the comparison');
    await site.run(0, 'repair', '--stream', 'ORDERS');
    assert.equal((await readOrders()).at(-1), 'job');
    await site.assertOpen();
  });

  it('is left to its owner for as long as that has a heartbeat', async () => {
    const { code, out, log } = await whileHeld('before the deletion', async () => {
      const runs = await Promise.all([site.run(3, 'repair'), site.run(3, 'repair', ...onOtherMachine())]);
      for (const run of runs) assert.match(run.out, /still in progress/);
    });
    assert.equal(code, 0, out + log);
    await site.assertOpen();
  });

  it('is taken over from a suspended owner, which changes nothing when it resumes', async () => {
    let repaired: unknown;
    const { code, out, log } = await whileHeld('before the comparison', async (signal) => {
      signal('SIGSTOP');
      await site.run(0, 'repair');
      await withClient(site.url(), (nc) => nc.jetstream().publish('ORDERS.new', 'new'));
      repaired = await readAccount();
      signal('SIGCONT');
    });
    assert.notEqual(code, 0);
    assert.match(out, /Another process has taken over/, out + log);
    assert.deepEqual([await readAccount(), await readOrders()], [repaired, [...history, ...backlog, 'new']]);
    await site.assertOpen();
  });
});
