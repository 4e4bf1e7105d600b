import assert from 'node:assert/strict';
import { remotePrefixPattern } from '../../../src/cli/usage/interpretFlags';

describe('remotePrefixPattern', () => {
  it("matches restic's locations in other storage services", () => {
    for (const location of ['b2:bucket:path', 'gs:bucket:/path', 'azure:container:/path', 'swift:container:/path'])
      assert.match(location, remotePrefixPattern);
  });

  it('does not match a local name that only resembles them', () => {
    for (const path of ['./gs:bucket', 'logs:nightly', 'azure', 'azure-02:30'])
      assert.doesNotMatch(path, remotePrefixPattern);
  });
});
