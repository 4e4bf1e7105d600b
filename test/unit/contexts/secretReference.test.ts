import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { expandPath, classifyFieldValue } from '../../../src/engine/contexts/fieldValue';
import { readSecret } from '../../../src/engine/contexts/secretReference';
import { useTempDir } from '../../support/disk/tempDir';

const fieldRef = { context: 'prod', field: 'creds' };
const base64 = (text: string) => Buffer.from(text).toString('base64');

describe('expandPath', () => {
  const options = { env: { NAME: 'value', EMPTY: '', PATH_1: '/p' }, home: '/home/anna' };
  for (const [path, expected] of [
    ['/a/$NAME/b', '/a/value/b'],
    ['/a/${NAME}b', '/a/valueb'],
    ['$PATH_1/x', '/p/x'],
    ['/a/$UNSET/b', '/a//b'],
    ['~/x', '/home/anna/x'],
    ['~', '/home/anna'],
    ['~bob/x', '~bob/x'],
    ['/a/~/b', '/a/~/b'],
    ['', ''],
  ] as const) {
    it(`expands ${JSON.stringify(path)} to ${JSON.stringify(expected)}`, () => {
      assert.equal(expandPath(path, options), expected);
    });
  }
});

describe('classifyFieldValue', () => {
  const cases: [field: string, value: string, kind: string][] = [
    ['password', 'op:hunter2', 'literal'],
    ['password', 'op://hunter2', 'literal'],
    ['password', 'data:hunter2', 'literal'],
    ['password', 'op://vault/item/field', 'op'],
    ['password', 'nsc://operator/account/user', 'nsc'],
    ['password', '$REFERENCE', 'literal'],
    ['creds', 'op:hunter2', 'file'],
    ['creds', 'op://hunter2', 'unusable'],
    ['creds', 'OP://vault/item/field', 'op'],
    ['creds', '$REFERENCE', 'op'],
    ['creds', 'C:\\creds\\a.creds', 'file'],
    ['creds', '/a/b:c', 'file'],
    ['creds', 'data:;base64,AA==', 'data'],
  ];
  for (const [field, value, kind] of cases) {
    it(`classifies "${field}": ${JSON.stringify(value)} as ${kind}`, () => {
      assert.equal(classifyFieldValue(field, value, { env: { REFERENCE: 'op://vault/item/field' } }).kind, kind);
    });
  }
});

describe('readSecret', () => {
  const temp = useTempDir();
  const options = () => ({ env: { SECRET: 'from env', FOLDER: temp(), EMPTY: '' }, home: temp() });
  const read = (value: string) => readSecret(value, fieldRef, options());
  const readPassword = (value: string) => readSecret(value, { ...fieldRef, field: 'password' }, options());

  it('reads a file from a bare or file:// path, expanding variables and ~', async () => {
    writeFileSync(temp('a.creds'), 'text of the file');
    for (const value of [
      temp('a.creds'),
      `file://${temp('a.creds')}`,
      '~/a.creds',
      'file://~/a.creds',
      '$FOLDER/a.creds',
    ]) {
      assert.equal(await read(value), 'text of the file', value);
    }
  });

  it('reads a secret from the environment or from a data: URI', async () => {
    assert.equal(await read('env://SECRET'), 'from env');
    assert.equal(await read('ENV://SECRET'), 'from env');
    assert.equal(await read(`data:;base64,${base64('in the file')}`), 'in the file');
    assert.equal(await read(`data:text/plain;base64,${base64('in the file')}`), 'in the file');
  });

  it('returns a password as is, even if it resembles a reference', async () => {
    for (const value of ['geheim', 'pass:word', 'env:SECRET', 'a$SECRET', '~/x', 'http://x', '']) {
      assert.equal(await readPassword(value), value);
    }
  });

  it('strips the trailing newline from a referenced password', async () => {
    writeFileSync(temp('password'), 'geheim\r\n');
    assert.equal(await readPassword(`file://${temp('password')}`), 'geheim');
    assert.equal(await readPassword(`data:;base64,${base64('geheim\n')}`), 'geheim');
    assert.equal(await readPassword('env://SECRET'), 'from env');
  });

  const invalidReferences: [value: string, message: RegExp][] = [
    ['/nowhere/$UNSET/a.creds', /the referenced file does not exist; a variable in its path is not set/],
    ['relative/a.creds', /not an absolute file path/],
    ['file://', /its path is empty/],
    ['env://UNSET', /referenced environment variable is not set/],
    ['env://EMPTY', /referenced environment variable is not set/],
    ['data:geheim', /does not have the format data:;base64/],
    ['data:text/plain,geheim', /does not have the format data:;base64/],
    ['data:;base64,ge=heim', /does not have the format data:;base64/],
    ['vault://geheim', /must be a file path, env:/],
  ];
  for (const [value, message] of invalidReferences) {
    it(`rejects ${value} with an error that names the field but not the secret`, async () => {
      await assert.rejects(read(value), (error: Error & { code?: string }) => {
        assert.equal(error.code, 'invalidContext');
        assert.match(error.message, message);
        assert.match(error.message, /Context "prod": "creds"/);
        assert.doesNotMatch(error.message, /geheim/);
        return true;
      });
    });
  }

  it('rejects a folder or an oversized file', async () => {
    mkdirSync(temp('folder'));
    writeFileSync(temp('huge'), Buffer.alloc(1024 * 1024 + 1));
    await assert.rejects(read(temp('folder')), { code: 'invalidContext', message: /not a regular file/ });
    await assert.rejects(read(temp('huge')), { code: 'invalidContext', message: /larger than 1048576 bytes/ });
  });
});
