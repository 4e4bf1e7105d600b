import assert from 'node:assert/strict';
import { CachedSecrets } from '../../../src/extension/services/storage/cachedSecrets';

describe('the cache of secrets', () => {
  it('returns a known secret while the window closes', async () => {
    let isClosing = false;
    const storage = {
      get: () => (isClosing ? Promise.reject(new Error('Canceled')) : Promise.resolve('key')),
      onDidChange: () => ({ dispose: () => (isClosing = true) }),
    };
    const secrets = new CachedSecrets(storage as never);
    await secrets.get('name');
    secrets.dispose();
    assert.equal(await secrets.get('name'), 'key');
  });
});
