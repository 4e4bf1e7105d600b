import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { fenceNameOf } from '../../../../src/engine/util/fenceName';
import { useRecreationSite } from '../../../support/application/useRecreationSite';
import { backlog, history } from '../../../support/application/useSwapSite';
import { listPrintedCommands } from '../../../support/cli/useConfigurationTool';
import { readPayloads } from '../../../support/engine/replaceRun';
import { newestV1Version } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

describe('a killed recreation', () => {
  const site = useRecreationSite(newestV1Version, 1);
  const { tool } = site;
  const subjects = ['ORDERS.old', 'ORDERS.lost'];
  const onOtherMachine = () => [...site.command(), '--safety-directory', tool.folder('other')];
  const readAccount = () =>
    withClient(site.url(), async (_, jsm) => (await jsm.streams.list().next()).map(({ config }) => config));
  beforeEach(async () => {
    await site.createBacklog();
    await site.edit({ stream: { subjects }, consumer: { max_waiting: 7 } });
  });

  async function assertRefused(): Promise<string> {
    const before = await readAccount();
    const { out } = await site.run(1, ...site.command());
    assert.deepEqual(await readAccount(), before);
    return out;
  }

  async function resolveAndApply(output: string, resolution: string): Promise<void> {
    const command = listPrintedCommands(output).find((line) => line.includes(`--resolve ${resolution}`));
    assert.ok(command, output);
    await tool.run(0, ...command.split(' ').slice(1), '--yes', '--confirm', 'ORDERS');
    await site.assertOpen();
    await site.run(0, ...site.command());
    assert.deepEqual(await readPayloads(site.url(), 'ORDERS'), [...history, ...backlog]);
    assert.deepEqual((await site.readInfo()).config.subjects, subjects);
    assert.equal((await site.readWorker()).config.max_waiting, 7);
  }

  it('must be resolved before the apply is repeated @quick', async () => {
    await site.kill(site.command(), 'before the upload');
    await resolveAndApply(await assertRefused(), 'finish');
  });

  it('is found by its record if it has no fence', async () => {
    await site.kill(site.command(), 'before the upload');
    await deleteStream(site.url(), fenceNameOf('ORDERS'));
    await assertRefused();
    await resolveAndApply((await site.run(3, ...site.command(), '--dry-run')).out, 'roll-back');
  });

  it('keeps another stream of the same edit from taking its subjects', async () => {
    writeFileSync(join(site.files(), 'returns.json'), JSON.stringify({ name: 'RETURNS', subjects: ['ORDERS.back'] }));
    await site.kill(site.command(), 'before the upload');
    await resolveAndApply(await assertRefused(), 'finish');
  });

  it('is found by the subject of its upload if it has neither a record nor a fence', async () => {
    await site.kill(onOtherMachine(), 'before the comparison');
    await deleteStream(site.url(), fenceNameOf('ORDERS'));
    assert.match(await assertRefused(), /does not have its real subjects/);
  });

  it('is found by the name of a fence whose state is unreadable', async () => {
    await site.kill(onOtherMachine(), 'before the upload');
    await withClient(site.url(), (_, jsm) => jsm.streams.update(fenceNameOf('ORDERS'), { metadata: {} }));
    assert.match(await assertRefused(), /cannot be read/);
  });

  for (const [step, resolution] of [
    ['before the deletion', 'roll-back'],
    ['before the upload', 'finish'],
    ['before the comparison', 'roll-back'],
    ['after the comparison', 'finish'],
  ] as const) {
    it(`is named by every command of another machine if it ended ${step}`, async () => {
      await tool.run(0, 'backup', ...site.target());
      await site.kill(onOtherMachine(), step);
      const refusal = await assertRefused();
      const listResolutions = (output: string) =>
        listPrintedCommands(output).filter((line) => /^\S+ (restore|repair|status)/.test(line));
      for (const command of [
        ['backup'],
        ['backup', '--stream', 'ORDERS'],
        ['drift', site.files()],
        ['drift', site.files(), '--stream', 'ORDERS'],
        ['assess'],
      ]) {
        const { code, out } = await tool.runUnchecked(...command, ...site.target());
        assert.notEqual(code, 0, out);
        assert.ok(out.includes(`An operation on stream ORDERS, run on ${hostname()}, did not finish.`), out);
        assert.doesNotMatch(out, /lost data|data loss|no longer exist|only in the files/);
        assert.deepEqual(listResolutions(out), listResolutions(refusal), out);
      }
      await resolveAndApply(refusal, resolution);
    });
  }
});
