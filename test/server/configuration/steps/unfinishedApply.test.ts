import assert from 'node:assert/strict';
import { withApplyMark } from '../../../../src/engine/config/fields/marks';
import { useTool } from '../../../support/engine/useTool';
import { withNatsServer } from '../../../support/servers/natsServer';
import { newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

describe('a stream that an unfinished apply has paused', () => {
  const tool = useTool();

  it('needs action in an assessment until it has its subjects again @quick', () =>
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
      await tool.run(0, 'assess', ...target);
    }));
});
