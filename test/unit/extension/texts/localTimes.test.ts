import assert from 'node:assert/strict';
import { describeTime, withLocalTimes } from '../../../../src/extension/ui/format';

describe('withLocalTimes', () => {
  it('formats timestamps as local times and leaves folder names unchanged', () => {
    const time = '2026-12-23T07:53:33.132Z';
    const folder = '/backups/2026-12-23T07-53-26Z';
    const shown = describeTime(Date.parse(time));
    assert.equal(withLocalTimes(`offline since ${time}, see ${folder}`), `offline since ${shown}, see ${folder}`);
  });

  it('leaves a timestamp unchanged if it is part of a path, name, subject or quoted value', () => {
    const time = '2026-12-01T10:00:00Z';
    for (const text of [
      `from /backups/${time}/prod`,
      `Type snap-${time}`,
      `orders.${time}`,
      `${time}.orders`,
      `"due ${time} UTC"`,
    ]) {
      assert.equal(withLocalTimes(text), text);
    }
  });
});
