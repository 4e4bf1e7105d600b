import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, lstatSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { configRoot, homeFolder } from '../../../src/engine/contexts/configRoot';
import { ContextStore } from '../../../src/engine/contexts/contextStore';
import { useTempDir } from '../../support/disk/tempDir';

const permissions = (path: string) => statSync(path).mode & 0o777;

describe('context folder location', () => {
  it("is under $XDG_CONFIG_HOME, or else under .config in the system's home folder regardless of $HOME", () => {
    assert.equal(configRoot({ XDG_CONFIG_HOME: '/somewhere' }), '/somewhere');
    assert.equal(configRoot({ XDG_CONFIG_HOME: '', HOME: '/wrong' }), join(homeFolder(), '.config'));
    assert.equal(configRoot({ HOME: '/wrong' }), join(homeFolder(), '.config'));
    assert.equal(new ContextStore('/somewhere').folder, join('/somewhere', 'nats', 'context'));
  });
});

describe('ContextStore', () => {
  const temp = useTempDir();
  const store = () => new ContextStore(temp());
  const writeContextFile = (file: string, text: string) => {
    mkdirSync(temp('nats', 'context'), { recursive: true });
    writeFileSync(temp('nats', 'context', file), text);
  };

  it('lists no contexts and creates nothing if the folder does not exist', async () => {
    assert.deepEqual(await store().list(), []);
    assert.equal(await store().selected(), undefined);
    assert.deepEqual(readdirSync(temp()), []);
  });

  it('reads back a saved context with its unknown fields preserved', async () => {
    writeContextFile('prod.json', '{"url":"nats://a:4222","future":{"deep":[1,2]}}');
    const file = await store().read('prod');
    await store().save('prod', { ...file, user: 'anna', password: 'x' });
    const edited = await store().read('prod');
    assert.equal(edited.user, 'anna');
    assert.equal(edited.url, 'nats://a:4222');
    assert.deepEqual(edited['future'], { deep: [1, 2] });
  });

  if (process.platform !== 'win32') {
    it('creates files and folders that only the owner can access', async () => {
      await store().save('prod', {});
      await store().select('prod');
      assert.equal(permissions(temp('nats')), 0o700);
      assert.equal(permissions(temp('nats', 'context')), 0o700);
      assert.equal(permissions(temp('nats', 'context', 'prod.json')), 0o600);
      assert.equal(permissions(temp('nats', 'context.txt')), 0o600);
    });

    it('restricts the permissions of an existing file on save', async () => {
      writeContextFile('prod.json', '{}');
      await store().save('prod', {});
      assert.equal(permissions(temp('nats', 'context', 'prod.json')), 0o600);
    });

    it('keeps a symlink and replaces its target on save', async () => {
      writeContextFile('unused.json', '');
      writeFileSync(temp('real.json'), '{}');
      symlinkSync(temp('real.json'), temp('nats', 'context', 'prod.json'));
      await store().save('prod', { url: 'nats://linked' });
      assert.ok(lstatSync(temp('nats', 'context', 'prod.json')).isSymbolicLink());
      assert.match(readFileSync(temp('real.json'), 'utf8'), /nats:\/\/linked/);
    });

    it('suggests a remedy if a file is in place of the folder', async () => {
      writeFileSync(temp('nats'), 'a file where the folder should be');
      const expectedError = (reason: string) => ({
        code: 'fileAccess',
        message: new RegExp(
          `^Could not ${reason} .*: a part of the path is a file, not a folder\\. Check the path\\.$`,
        ),
      });
      await assert.rejects(store().save('prod', {}), expectedError('create the folder'));
      await assert.rejects(store().list(), expectedError('list the contexts'));
    });
  }

  it('leaves no temporary files after saving', async () => {
    await store().save('prod', {});
    await store().save('prod', { description: 'again' });
    assert.deepEqual(readdirSync(temp('nats', 'context')), ['prod.json']);
  });

  it('keeps the existing file if a save is rejected', async () => {
    await store().save('prod', { url: 'nats://a' });
    await assert.rejects(store().save('prod', { url: 'http://a' }), { code: 'invalidContext' });
    await assert.rejects(store().save('prod', {}, { mustBeNew: true }), { code: 'invalidOption', option: 'name' });
    assert.equal((await store().read('prod')).url, 'nats://a');
  });

  it('lists contexts by name, includes damaged files with their errors, and skips empty and unrelated files', async () => {
    writeContextFile('b.json', '{"description":"good"}');
    writeContextFile('a.json', '{"description":');
    writeContextFile('empty.json', '');
    writeContextFile('b.json.tmp-0123', '{}');
    writeContextFile('notes.txt', 'x');
    mkdirSync(temp('nats', 'context', 'folder.json'));
    const entries = await store().list();
    assert.deepEqual(
      entries.map(({ name, file, error }) => [name, file?.description, error?.code]),
      [
        ['a', undefined, 'invalidContext'],
        ['b', 'good', undefined],
        ['folder', undefined, 'invalidContext'],
      ],
    );
  });

  it('rejects a file larger than 1 MiB', async () => {
    writeContextFile('huge.json', `{"description":"${'x'.repeat(1024 * 1024)}"}`);
    await assert.rejects(store().read('huge'), { code: 'invalidContext', message: /larger than 1048576 bytes/ });
  });

  it('distinguishes a missing or empty context from an invalid name', async () => {
    writeContextFile('empty.json', '');
    await assert.rejects(store().read('nowhere'), { code: 'contextNotFound' });
    await assert.rejects(store().read('empty'), { code: 'contextNotFound' });
    await assert.rejects(store().read('../prod'), { code: 'invalidOption' });
    await assert.rejects(store().remove('nowhere'), { code: 'contextNotFound' });
    await assert.rejects(store().select('nowhere'), { code: 'contextNotFound' });
  });

  it('stores the selected context and the previous selection', async () => {
    await store().save('a', {});
    await store().save('b', {});
    await store().select('a');
    await store().select('b');
    assert.equal(await store().selected(), 'b');
    assert.equal(await store().previous(), 'a');
    assert.equal(readFileSync(temp('nats', 'context.txt'), 'utf8'), 'b');
    await store().select(undefined);
    assert.equal(await store().selected(), undefined);
    assert.equal(await store().previous(), 'b');
  });

  it('trims whitespace around the selected name', async () => {
    writeContextFile('a.json', '{}');
    writeFileSync(temp('nats', 'context.txt'), ' a\n');
    assert.equal(await store().selected(), 'a');
  });

  it('clears the selection when the selected context is removed', async () => {
    await store().save('a', {});
    await store().save('b', {});
    await store().select('a');
    await store().remove('b');
    assert.equal(await store().selected(), 'a');
    await store().remove('a');
    assert.equal(await store().selected(), undefined);
    assert.deepEqual(await store().list(), []);
  });

  it('updates the selection on rename and rejects a name that is in use', async () => {
    await store().save('a', { description: 'first' });
    await store().save('b', {});
    await store().select('a');
    await assert.rejects(store().rename('a', 'b'), { code: 'invalidOption' });
    await store().rename('a', 'c');
    assert.equal((await store().read('c')).description, 'first');
    assert.equal(await store().selected(), 'c');
    await assert.rejects(store().read('a'), { code: 'contextNotFound' });
  });
});
