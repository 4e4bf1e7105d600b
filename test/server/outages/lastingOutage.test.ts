import assert from 'node:assert/strict';
import { listPrintedCommands, useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { numbered } from '../../support/engine/useMergeSite';
import type { Relay } from '../../support/servers/network/relay';
import { useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { newestVersion } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

describe('the output after an outage that fails many streams', () => {
  const tool = useConfigurationTool();
  const link = useFlakyLink(newestVersion);
  let url: string;
  let relay: Relay;
  let onTraffic: ((text: string) => void) | undefined;

  const publish = (names: string[]) =>
    withClient(url, (nc) => Promise.all(names.map((name) => nc.jetstream().publish(name))));
  const countMessages = () =>
    withClient(url, async (_, jsm) => (await jsm.streams.list().next()).map(({ state }) => state.messages));

  async function backUp(names: string[]): Promise<void> {
    onTraffic = undefined;
    ({ url } = await link.startServer());
    await withClient(url, (_, jsm) => Promise.all(names.map((name) => jsm.streams.add({ name }))));
    await publish(names);
    relay = await link.connect(url, (bytes) => void onTraffic?.(bytes.toString('latin1')));
    tool.select(relay.url);
    await tool.run(0, 'backup');
  }

  /** Runs a command whose link stays away from its first upload until it has ended. */
  async function runWithOutage(exitCode: number, ...command: string[]): Promise<{ out: string; log: string }> {
    onTraffic = (text) => /STREAM\.RESTORE\.S\d+ \S+ [1-9]/.test(text) && relay.resetFor();
    const output = await tool.run(exitCode, ...command);
    onTraffic = undefined;
    relay.resetFor(0);
    return output;
  }

  it('states each cause once for a replace of 16 streams', async () => {
    const names = numbered('S', 16);
    const approval = ['--yes', ...names.flatMap((name) => ['--confirm', name])];
    await backUp(names);
    await publish(names);

    const { out, log } = await runWithOutage(1, 'restore', '--existing', 'replace', ...approval);

    const problems = log.match(/^(warning|error): .*/gm) ?? [];
    assert.ok(problems.length <= 2, log);
    const result = /^An outage [^]*/m.exec(out)?.[0] ?? assert.fail(out);
    assert.ok(result.split('\n').length <= 16, result);
    for (const command of listPrintedCommands(result)) await tool.runInShell(`${command} ${approval.join(' ')}`);
    assert.deepEqual(
      await countMessages(),
      names.map(() => 1),
    );
  });

  it('has one command that repairs three streams', async () => {
    const names = numbered('S', 3);
    await backUp(names);
    for (const name of names) await deleteStream(url, name);

    const { out } = await runWithOutage(3, 'repair', '--yes');

    const commands = listPrintedCommands(out);
    assert.equal(commands.length, 1, out);
    await tool.runInShell(`${commands[0]} --yes`);
    assert.deepEqual(await countMessages(), [1, 1, 1]);
  });
});
