import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, lstatSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { configRoot } from '../../../src/engine/contexts/configRoot';
import { ContextStore } from '../../../src/engine/contexts/contextStore';
import { useTempDir } from '../../support/disk/tempDir';

const readPermissions = (path: string) => statSync(path).mode & 0o777;

describe('context folder location', () => {
  it("is under $XDG_CONFIG_HOME, or else under .config in the system's home folder regardless of $HOME", () => {
    assert.equal(configRoot({ XDG_CONFIG_HOME: '/somewhere' }), '/somewhere');
    assert.equal(configRoot({ XDG_CONFIG_HOME: '', HOME: '/wrong' }), join(userInfo().homedir, '.config'));
    assert.equal(configRoot({ HOME: '/wrong' }), join(userInfo().homedir, '.config'));
    assert.equal(new ContextStore('/somewhere').folder, join('/somewhere', 'nats', 'context'));
  });
});

describe('ContextStore', () => {
  const temp = useTempDir();
  const createStore = () => new ContextStore(temp());
  const writeContextFile = (file: string, text: string) => {
    mkdirSync(temp('nats', 'context'), { recursive: true });
    writeFileSync(temp('nats', 'context', file), text);
  };

  it('lists no contexts and creates nothing if the folder does not exist', async () => {
    assert.deepEqual(await createStore().list(), []);
    assert.equal(await createStore().readSelectedName(), undefined);
    assert.deepEqual(readdirSync(temp()), []);
  });

  it('reads back a saved context with its unknown fields preserved', async () => {
    writeContextFile('prod.json', '{"url":"nats://a:4222","future":{"deep":[1,2]}}');
    const file = await createStore().read('prod');
    await createStore().save('prod', { ...file, user: 'anna', password: 'x' });
    const edited = await createStore().read('prod');
    assert.equal(edited.user, 'anna');
    assert.equal(edited.url, 'nats://a:4222');
    assert.deepEqual(edited['future'], { deep: [1, 2] });
  });

  if (process.platform !== 'win32') {
    it('creates files and folders that only the owner can access', async () => {
      await createStore().save('prod', {});
      await createStore().select('prod');
      assert.equal(readPermissions(temp('nats')), 0o700);
      assert.equal(readPermissions(temp('nats', 'context')), 0o700);
      assert.equal(readPermissions(temp('nats', 'context', 'prod.json')), 0o600);
      assert.equal(readPermissions(temp('nats', 'context.txt')), 0o600);
    });

    it('restricts the permissions of an existing file on save', async () => {
      writeContextFile('prod.json', '{}');
      await createStore().save('prod', {});
      assert.equal(readPermissions(temp('nats', 'context', 'prod.json')), 0o600);
    });

    it('keeps a symlink and replaces its target on save', async () => {
      writeContextFile('unused.json', '');
      writeFileSync(temp('real.json'), '{}');
      symlinkSync(temp('real.json'), temp('nats', 'context', 'prod.json'));
      await createStore().save('prod', { url: 'nats://linked' });
      assert.ok(lstatSync(temp('nats', 'context', 'prod.json')).isSymbolicLink());
      assert.match(readFileSync(temp('real.json'), 'utf8'), /nats:\/\/linked/);
    });

    it('fails with an error that suggests a remedy if a file exists at the path of the context folder', async () => {
      writeFileSync(temp('nats'), 'a file where the folder should be');
      const expectedError = (reason: string) => ({
        code: 'fileAccess',
        message: new RegExp(
          `^Could not ${reason} .*: a part of the path is a file, not a folder\\. Check the path\\.$`,
        ),
      });
      await assert.rejects(createStore().save('prod', {}), expectedError('create the folder'));
      await assert.rejects(createStore().list(), expectedError('list the contexts'));
    });
  }

  it('leaves no temporary files after saving', async () => {
    await createStore().save('prod', {});
    await createStore().save('prod', { description: 'again' });
    assert.deepEqual(readdirSync(temp('nats', 'context')), ['prod.json']);
  });

  it('keeps the existing file if a save is rejected', async () => {
    await createStore().save('prod', { url: 'nats://a' });
    await assert.rejects(createStore().save('prod', { url: 'http://a' }), { code: 'invalidContext' });
    await assert.rejects(createStore().save('prod', {}, { mustBeNew: true }), {
      code: 'invalidOption',
      option: 'name',
    });
    assert.equal((await createStore().read('prod')).url, 'nats://a');
  });

  it('lists contexts by name, includes damaged files with their errors, and skips empty and unrelated files', async () => {
    writeContextFile('b.json', '{"description":"good"}');
    writeContextFile('a.json', '{"description":');
    writeContextFile('empty.json', '');
    writeContextFile('b.json.tmp-0123', '{}');
    writeContextFile('notes.txt', 'x');
    mkdirSync(temp('nats', 'context', 'folder.json'));
    const entries = await createStore().list();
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
    await assert.rejects(createStore().read('huge'), { code: 'invalidContext', message: /larger than 1048576 bytes/ });
  });

  it('distinguishes a missing or empty context from an invalid name', async () => {
    writeContextFile('empty.json', '');
    await assert.rejects(createStore().read('nowhere'), { code: 'contextNotFound' });
    await assert.rejects(createStore().read('empty'), { code: 'contextNotFound' });
    await assert.rejects(createStore().read('../prod'), { code: 'invalidOption' });
    await assert.rejects(createStore().remove('nowhere'), { code: 'contextNotFound' });
    await assert.rejects(createStore().select('nowhere'), { code: 'contextNotFound' });
  });

  it('stores the selected context and the previous selection', async () => {
    await createStore().save('a', {});
    await createStore().save('b', {});
    await createStore().select('a');
    await createStore().select('b');
    assert.equal(await createStore().readSelectedName(), 'b');
    assert.equal(readFileSync(temp('nats', 'previous-context.txt'), 'utf8'), 'a');
    assert.equal(readFileSync(temp('nats', 'context.txt'), 'utf8'), 'b');
    await createStore().select(undefined);
    assert.equal(await createStore().readSelectedName(), undefined);
    assert.equal(readFileSync(temp('nats', 'previous-context.txt'), 'utf8'), 'b');
  });

  it('trims whitespace around the selected name', async () => {
    writeContextFile('a.json', '{}');
    writeFileSync(temp('nats', 'context.txt'), ' a\n');
    assert.equal(await createStore().readSelectedName(), 'a');
  });

  it('clears the selection when the selected context is removed', async () => {
    await createStore().save('a', {});
    await createStore().save('b', {});
    await createStore().select('a');
    await createStore().remove('b');
    assert.equal(await createStore().readSelectedName(), 'a');
    await createStore().remove('a');
    assert.equal(await createStore().readSelectedName(), undefined);
    assert.deepEqual(await createStore().list(), []);
  });
});
