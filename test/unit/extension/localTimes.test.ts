import assert from 'node:assert/strict';
import { describeTime, withLocalTimes } from '../../../src/extension/ui/format';

describe('withLocalTimes', () => {
  it('formats timestamps as local times and leaves folder names unchanged', () => {
    const time = '2026-12-23T07:53:33.132Z';
    const folder = '/backups/2026-12-23T07-53-26Z';
    const shown = describeTime(Date.parse(time));
    assert.equal(withLocalTimes(`offline since ${time}, see ${folder}`), `offline since ${shown}, see ${folder}`);
  });
});
