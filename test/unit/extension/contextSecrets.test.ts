import assert from 'node:assert/strict';
import { ContextDraft } from '../../../src/extension/commands/contexts/contextDraft';
import { ContextSecrets } from '../../../src/extension/services/contexts/secrets';
import type { ContextFile } from '../../../src/engine';

describe('ContextSecrets', () => {
  const file = { url: 'nats://prod:4222', user: 'joe' };

  it('supplies stored secrets to the context form only for the server they were entered for', async () => {
    const secrets = new ContextSecrets(createSecretStorage());
    await secrets.save('/prod.json', file, { password: 'pa55-of-joe' });
    const getDraftResult = async (currentFile: ContextFile) =>
      new ContextDraft('prod', currentFile, await secrets.of('/prod.json', currentFile)).buildFileAndSecrets();
    assert.deepEqual(await getDraftResult(file), { file, kept: { password: 'pa55-of-joe' } });
    const moved = { ...file, url: 'nats://elsewhere:4222' };
    assert.deepEqual((await getDraftResult(moved)).kept, {});
    assert.doesNotMatch(JSON.stringify(await getDraftResult(moved)), /pa55/);
    assert.deepEqual(await getDraftResult({ ...moved, password: 'own' }), {
      file: { ...moved, password: 'own' },
      kept: {},
    });
  });

  it('does not send stored secrets through a proxy that was added to the file afterward', async () => {
    const secrets = new ContextSecrets(createSecretStorage());
    await secrets.save('/prod.json', file, { password: 'pa55-of-joe' });
    const fillIn = (socks_proxy: string) => secrets.fillInSecrets('prod', '/prod.json', { ...file, socks_proxy });
    assert.equal((await fillIn('')).password, 'pa55-of-joe');
    await assert.rejects(fillIn('socks5://elsewhere'), { code: 'invalidContext' });
  });

  it('notifies other windows of a change, but not the window that made it', async () => {
    const sharedStorage = createSecretStorage();
    const one = new ContextSecrets(sharedStorage);
    const other = new ContextSecrets(sharedStorage);
    const notifications: string[] = [];
    one.onDidChangeElsewhere((path) => notifications.push(`one: ${path}`));
    other.onDidChangeElsewhere((path) => notifications.push(`other: ${path}`));
    await one.save('/prod.json', file, { password: 'new' });
    assert.equal((await other.fillInSecrets('prod', '/prod.json', file)).password, 'new');
    await one.forget('/prod.json');
    await other.save('/lab.json', file, { password: 'lab' });
    await sharedStorage.store('of something else', 'x');
    assert.deepEqual(notifications, ['other: /prod.json', 'other: /prod.json', 'one: /lab.json']);
  });
});

/** Creates a fake secret storage that several windows share. A change resolves after all listeners have handled it. */
function createSecretStorage(): ConstructorParameters<typeof ContextSecrets>[0] {
  const stored = new Map<string, string>();
  const listeners: ((change: { key: string }) => unknown)[] = [];
  const notifyListeners = async (key: string) => {
    for (const listener of listeners) await listener({ key });
  };
  return {
    get: (key) => Promise.resolve(stored.get(key)),
    store: (key, value) => (stored.set(key, value), notifyListeners(key)),
    delete: (key) => (stored.delete(key), notifyListeners(key)),
    onDidChange: (listener) => {
      listeners.push(listener);
      return { dispose: () => undefined };
    },
  };
}
