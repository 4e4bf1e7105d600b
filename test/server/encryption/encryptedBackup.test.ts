import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync, copyFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { BackupMessageReader, exportTgz, extractToStore, verifyBackup } from '../../../src/engine';
import type { Manifest } from '../../../src/engine/backupSet/manifest/manifest';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { sha256Of } from '../../../src/engine/disk/privateFile';
import { useTempDir } from '../../support/disk/tempDir';
import { useAgeCommand } from '../../support/encryption/ageCommand';
import { eachCipher } from '../../support/encryption/eachCipher';
import {
  createKeyring,
  otherTestKey,
  setKeyring,
  setKeys,
  testKey,
  testKeyHint,
  useKeys,
} from '../../support/encryption/testKeys';
import {
  allowPlaintext,
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { eachServerTiered } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { withNatsServer } from '../../support/servers/natsServer';
import { hasArchiveV2 } from '../../support/servers/tools';
import { readStream } from '../../support/streams/sampleStreams';
import { archivePathOf, createSecretStream } from './secretStreams';

/** SMALL is received into memory, and LARGE is streamed to disk. */
const streams = ['LARGE', 'SMALL'];

function readManifestFile(set: string) {
  return JSON.parse(readFileSync(join(set, 'manifest.json'), 'utf8')) as Manifest & { version: number };
}

eachServerTiered('an encrypted backup', (server, version) => {
  const folder = useTempDir();
  useKeys([testKey, otherTestKey], []);
  before(async () => {
    await createSecretStream(server().url, 'LARGE', 220_000);
    await createSecretStream(server().url, 'SMALL');
  });

  async function backUp(data = true): Promise<string> {
    const { result } = await runBackup(backupRequest(plainSettings(server().url), folder('backups'), { data }));
    assert.deepEqual(
      result.streams.flatMap(({ error }) => error ?? []),
      [],
    );
    return result.directory ?? '';
  }

  async function assertHasStreams(url: string): Promise<void> {
    for (const name of streams) assert.deepEqual(await readStream(url, name), await readStream(server().url, name));
  }

  const verify = async (source: string) =>
    (await finishRun((ctx) => verifyBackup({ source, parallel: 2 }, ctx))).result;

  it('is written with only public keys, and restored with one private key @quick', async () => {
    const set = await backUp();
    const manifest = readManifestFile(set);
    const recipients = [testKey.recipient, otherTestKey.recipient].sort();
    assert.deepEqual([manifest.version, manifest.encryption], [2, { format: 'age', recipients }]);
    for (const { path, size, sha256 } of manifest.files)
      assert.deepEqual([size, sha256], [statSync(join(set, path)).size, sha256Of(readFileSync(join(set, path)))]);
    setKeys([], [otherTestKey]);
    await withNatsServer({ version }, async ({ url }) => {
      await runRestore(restoreRequest(plainSettings(url), set));
      await assertHasStreams(url);
    });
  });

  eachCipher('that is handled', () => {
    const age = useAgeCommand();

    it('is restored with only age and the NATS CLI', async () => {
      const set = await backUp();
      await withNatsServer({ version }, async ({ url }) => {
        for (const { name, archiveBytes } of readManifestFile(set).streams) {
          const archive = archivePathOf(set, name);
          const plaintext = age.decrypt(archivePathOf(set, name));
          assert.equal(plaintext.length, archiveBytes);
          mkdirSync(folder(name));
          copyFileSync(join(set, 'data', name, 'backup.json'), folder(name, 'backup.json'));
          writeFileSync(folder(name, basename(archive, '.age')), plaintext);
          await runNatsCliOrThrow(['--server', url, 'backup', 'restore', 'stream', folder(name)]);
        }
        await assertHasStreams(url);
      });
    });

    it('is verified, and restored under a new name with and without a filter', async () => {
      const set = await backUp();
      setKeys([], [testKey]);
      const { whole, problems, archives } = await verify(set);
      assert.deepEqual([whole, problems, archives.map(({ messages }) => messages)], [true, [], [20, 20]]);
      const { messages } = await readStream(server().url, 'LARGE');
      for (const filter of [undefined, { until: { seq: 13n } }]) {
        await withNatsServer({ version }, async ({ url }) => {
          const options = { streams: ['LARGE'], renameTo: 'COPY', ...(filter && { filter }) };
          await runRestore(restoreRequest(plainSettings(url), set, options));
          assert.deepEqual((await readStream(url, 'COPY')).messages, messages.slice(0, filter ? 13 : 20));
        });
      }
    });
  });

  it('is browsed without reading the whole archive for each page', async () => {
    const backedUp = { source: await backUp(), stream: 'LARGE' };
    const reader = new BackupMessageReader();
    const read = async (from: bigint) =>
      (await finishRun((ctx) => reader.read(backedUp, { from, limit: 1 }, ctx))).result;
    try {
      await assert.rejects(read(1n), { code: 'keyRequired', message: new RegExp(testKeyHint) });
      setKeys([], [testKey]);
      await read(1n);
      const { page, bytesRead } = await read(17n);
      assert.deepEqual(
        page.messages.map(({ seq, subject }) => [seq, subject]),
        [[17n, 'LARGE.1']],
      );
      assert.ok(bytesRead < statSync(archivePathOf(backedUp.source, 'LARGE')).size, `${bytesRead} bytes were read`);
      setKeys([], []);
      await assert.rejects(read(1n), { code: 'keyRequired' });
    } finally {
      await reader.dispose();
    }
  });

  it('is extracted to a data directory, and exported as plaintext only with consent', async () => {
    const request = { source: await backUp(), parallel: 2 };
    setKeys([testKey], [testKey]);
    const storeDirectory = folder('store');
    await withNatsServer({ version, storeDirectory }, () => Promise.resolve());
    await finishRun((ctx) => extractToStore({ ...request, storeDirectory, account: '$G', confirm: 'stopped' }, ctx));
    await withNatsServer({ version, storeDirectory }, ({ url }) => assertHasStreams(url));
    const exported = { ...request, target: folder('exported') };
    await assert.rejects(
      finishRun((ctx) => exportTgz(exported, ctx)),
      { code: 'confirmationRequired' },
    );
    const { files } = (await finishRun((ctx) => exportTgz(exported, allowPlaintext(ctx)))).result;
    setKeys([], []);
    assert.equal(files.length, 2);
    for (const file of files) assert.equal((await verify(file)).archives[0]?.messages, 20);
  });

  it('is not restored without a key, and is not reported as damaged', async () => {
    const set = await backUp();
    await withNatsServer({ version }, async ({ url }) => {
      const { result } = await runRestore(restoreRequest(plainSettings(url), set));
      assert.deepEqual(
        result.streams.map(({ error }) => error?.code),
        ['keyRequired', 'keyRequired'],
      );
      setKeys([], [testKey]);
      await runRestore(restoreRequest(plainSettings(url), set));
      await assertHasStreams(url);
    });
  });

  it('stays damaged after a verification without a key, if only decryption reveals the damage', async () => {
    setKeys([testKey], [testKey]);
    const set = await backUp();
    const archive = archivePathOf(set, 'SMALL');
    const manifest = join(set, 'manifest.json');
    const contents = readFileSync(archive);
    const originalHash = sha256Of(contents);
    contents.writeUInt8(contents.readUInt8(contents.length - 1) ^ 1, contents.length - 1);
    writeFileSync(archive, contents);
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(originalHash, sha256Of(contents)));
    assert.equal((await verify(set)).whole, false);
    setKeys([], []);
    await verify(set);
    const failures = await new VerificationLog().read(set, 'failures');
    assert.deepEqual(
      failures.map(({ file }) => join(set, file)),
      [archive],
    );
  });

  it('is damaged if a changed header no longer matches the key', async () => {
    setKeys([testKey], [testKey]);
    const set = await backUp();
    const contents = readFileSync(archivePathOf(set, 'SMALL'));
    contents.write('Y', contents.indexOf('X25519'));
    writeFileSync(archivePathOf(set, 'SMALL'), contents);
    const { whole, archives } = await verify(set);
    const codes = archives.map(({ problems }) => problems.map(({ code }) => code));
    assert.deepEqual([whole, codes], [false, [[], ['archiveDamaged']]]);
  });

  it('fails before it writes anything if a recipient is invalid', async () => {
    for (const recipient of [testKey.recipient.slice(0, -1), '', testKey.identity]) {
      setKeys([{ ...testKey, recipient }], []);
      await assert.rejects(backUp(), { code: 'invalidOption' });
    }
    assert.ok(!existsSync(folder('backups')));
  });

  it('reads the recipients once, and never reads private keys', async () => {
    const calls: string[] = [];
    const provide = (name: string, key: string) => () => (calls.push(name), Promise.resolve([key]));
    const recipients = provide('recipients', testKey.recipient);
    const identities = provide('identities', testKey.identity);
    setKeyring({ ...createKeyring(), recipients, identities });
    await backUp();
    assert.deepEqual(calls, ['recipients']);
  });

  it('keeps manifest version 1 without archives or without recipients', async () => {
    const configurationOnly = await backUp(false);
    setKeys([], []);
    const plain = await backUp();
    for (const set of [configurationOnly, plain])
      assert.deepEqual([readManifestFile(set).version, readManifestFile(set).encryption], [1, undefined]);
    const archive = hasArchiveV2(version) ? 'stream.arc.s2' : 'stream.tar.s2';
    assert.deepEqual(readdirSync(join(plain, 'data', 'SMALL')), ['backup.json', archive]);
  });
});
