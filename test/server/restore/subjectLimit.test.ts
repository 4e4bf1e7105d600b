import assert from 'node:assert/strict';
import { runWithHold } from '../../support/cli/runWithHold';
import { useToolWithServer } from '../../support/cli/useConfigurationTool';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

describe('the restore of a stream with max_msgs_per_subject that receives messages before its comparison @quick', () => {
  const tool = useToolWithServer();
  const publish = (subjects: string) =>
    withClient(tool.url(), (nc) => Promise.all([...subjects].map((each) => nc.jetstream().publish(`state.${each}`))));

  async function restoreWhile(meanwhile: () => Promise<unknown>) {
    const config = { name: 'STATE', subjects: ['state.*'], max_msgs_per_subject: 1 };
    await withClient(tool.url(), (_, jsm) => jsm.streams.add(config));
    await publish('abc');
    await tool.run(0, 'backup');
    await deleteStream(tool.url(), 'STATE');
    let hasUploaded = false;
    const at = (text: string) => {
      const isComparison = hasUploaded && text.includes('STREAM.INFO.STATE');
      hasUploaded ||= /SNAPSHOT\.RESTORE\.STATE\.\S+ \S+ [1-9]/.test(text);
      return isComparison;
    };
    const { code, out, log } = await runWithHold(tool, { url: tool.url(), at, meanwhile }, 'restore', '--yes');
    return { code, output: out + log };
  }

  it('succeeds if they replace messages of their subjects', async () => {
    const { code, output } = await restoreWhile(() => publish('aabxx'));
    assert.equal(code, 0, output);
  });

  it('fails if the message of another subject has disappeared', async () => {
    const lose = () => withClient(tool.url(), (_, jsm) => jsm.streams.deleteMessage('STATE', 3, false));
    const { code, output } = await restoreWhile(() => lose().then(() => publish('axy')));
    assert.equal(code, 3, output);
    assert.match(output, /messages is 4 instead of 3/);
  });
});
