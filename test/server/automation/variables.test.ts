import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { isSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import { testKey } from '../../support/encryption/testKeys';
import { useTenants } from '../../support/servers/useTenants';

describe('the variables that stand in for flags', () => {
  const site = useTenants();
  const { run, folder, env } = site;
  const listSets = (location: string) => readdirSync(folder(location, 'billing')).filter(isSetFolderName).sort();
  /** Returns whether each set of a location is encrypted, oldest first. */
  const listEncryption = (location: string) =>
    listSets(location).map((set) =>
      readFileSync(folder(location, 'billing', set, 'manifest.json'), 'utf8').includes('"encryption"'),
    );
  const replace = async (exitCode: number, ...args: string[]) => {
    await site.as('billing', (nc) => nc.jetstream().publish('LEDGER'));
    return await run(exitCode, 'restore', ...args, '--existing', 'replace', '--confirm', 'LEDGER', '--yes');
  };
  beforeEach(() => {
    writeFileSync(folder('recipients.txt'), testKey.recipient);
    writeFileSync(folder('key.txt'), testKey.identity);
    Object.assign(env, { NATS_CONTEXT: 'accounts/billing.json', JETSTREAM_BACKUP_DIRECTORY: 'vault' });
  });

  it('encrypt a backup and its safety backup, unless a flag replaces them @quick', async () => {
    Object.assign(env, {
      JETSTREAM_BACKUP_RECIPIENTS_FILE: 'recipients.txt',
      JETSTREAM_BACKUP_IDENTITY: 'key.txt',
      JETSTREAM_BACKUP_SAFETY_DIRECTORY: 'safety',
    });
    await run(0, 'backup');
    await replace(0);
    await run(0, 'backup', '--no-encryption', '--directory', 'plain');
    assert.deepEqual(['vault', 'safety', 'plain'].flatMap(listEncryption), [true, true, false]);
  });

  it('are an error if empty, unless a flag replaces them @quick', async () => {
    env['JETSTREAM_BACKUP_RECIPIENTS_FILE'] = '';
    assert.match((await run(2, 'backup')).log, /JETSTREAM_BACKUP_RECIPIENTS_FILE is empty/);
    await run(0, 'backup', '--dry-run', '--recipient', testKey.recipient);
  });

  it('have the identity read only if something is encrypted', async () => {
    env['JETSTREAM_BACKUP_IDENTITY'] = 'missing.txt';
    await run(0, 'backup');
    await replace(0);
    await run(0, 'backup', '--recipient', testKey.recipient);
    assert.match((await run(1, 'messages', 'latest', 'LEDGER')).log, /missing\.txt.*JETSTREAM_BACKUP_IDENTITY/);
  });

  it('encrypt the safety backup of an encrypted stream with the identity, even if the source is not encrypted', async () => {
    await run(0, 'backup');
    await run(0, 'backup', '--recipient', testKey.recipient);
    const source = listSets('vault')[0]!;
    await replace(1, source);
    env['JETSTREAM_BACKUP_IDENTITY'] = 'key.txt';
    await replace(0, source);
    assert.deepEqual(listEncryption('vault'), [false, true, true]);
  });

  it('move neither the configuration folder nor the safety backup of a set elsewhere', async () => {
    await run(0, 'export');
    await run(0, 'drift');
    assert.ok(existsSync(folder('jetstream-backups', 'billing', 'config')));
    await run(0, 'backup', '--directory', 'other');
    await replace(0, folder('other', 'billing', listSets('other')[0]!));
    assert.equal(listSets('other').length, 2);
    assert.ok(!existsSync(folder('vault')));
  });

  it('leave a copy by path and the commands that write nothing alone', async () => {
    await run(0, 'backup');
    Object.assign(env, { JETSTREAM_BACKUP_IDENTITY: 'key.txt', JETSTREAM_BACKUP_RECIPIENTS_FILE: 'missing.txt' });
    await run(0, 'copy', folder('vault', 'billing', listSets('vault')[0]!), 'offsite');
    await run(0, 'status');
  });

  it('give a printed command that works with and without them', async () => {
    Object.assign(env, { JETSTREAM_BACKUP_RECIPIENTS_FILE: 'recipients.txt', JETSTREAM_BACKUP_IDENTITY: 'key.txt' });
    await run(0, 'backup');
    await site.as('billing', (_, jsm) => jsm.streams.delete('LEDGER').then(() => jsm.streams.add({ name: 'LEDGER' })));
    await run(0, 'backup');
    const printed = /jetstream-backup (repair .*)/.exec((await run(7, 'status')).out)![1]!.split(' ');
    await run(0, ...printed, '--dry-run');
    for (const name of Object.keys(env)) if (/^(JETSTREAM|NATS)_/.test(name)) delete env[name];
    await run(0, ...printed, '--yes');
  });
});
