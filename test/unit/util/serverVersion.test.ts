import assert from 'node:assert/strict';
import { isServerVersionAtLeast, olderVersionOf } from '../../../src/engine/util/serverVersion';

describe('server versions', () => {
  it('returns the older of two versions in either order', () => {
    const ascending = ['unknown', '1.4.1', '2.9.25', 'v2.10.3', '2.10.14-RC.1', '3.0.0'];
    for (const [index, older] of ascending.entries()) {
      for (const newer of ascending.slice(index + 1)) {
        assert.deepEqual([olderVersionOf(older, newer), olderVersionOf(newer, older)], [older, older]);
      }
    }
  });

  it('compares a version with a minimum 2.x version', () => {
    const versions = ['unknown', '1.11.0', '2.9.25', '2.10.13', '2.10.14', '2.11.0', '3.0.0'];
    const accepted = versions.filter((version) => isServerVersionAtLeast(version, 10, 14));
    assert.deepEqual(accepted, ['2.10.14', '2.11.0', '3.0.0']);
  });
});
