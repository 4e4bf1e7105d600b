import assert from 'node:assert/strict';
import { useBucketServer } from '../../support/buckets/useBucketServer';
import { pressStepButton } from '../../support/vscode/pressStepButton';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const context = 'entry-steps';

describe('the button of a step that names keys', () => {
  const prompts = useScriptedPrompts();
  const { cli, backUp } = useBucketServer(context);

  it('restores only those keys', async () => {
    await cli().putKeys({ mode: 'good', other: 'old' });
    const source = await backUp();
    await cli().putKeys({ mode: 'bad', other: 'new' });
    const command = pressStepButton({ kind: 'restoreEntries', stream: 'KV_config', source, keys: ['mode'] }, context);
    await prompts.answerDialog(/^Restore "mode"/, 'Overwrite');
    await command;
    assert.deepEqual([await cli().getKey('mode'), await cli().getKey('other')], ['good', 'new']);
  });
});
