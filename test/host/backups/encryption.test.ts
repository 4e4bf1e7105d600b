import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Uri, workspace } from 'vscode';
import { generateKey } from '../../../src/engine/jobs/safety/keys';
import type { BackupResult, VerifyResult } from '../../../src/extension/api';
import { useTempDir } from '../../support/disk/tempDir';
import { runtime } from '../../support/engine/engineRun';
import { deleteStream, readStream } from '../../support/streams/sampleStreams';
import { pressPageButton } from '../../support/vscode/pages/pageButtons';
import { readUserSetting, runCommand, setUserSetting } from '../../support/vscode/remoteLocation';
import { useSampleContext } from '../../support/vscode/sampleContext';
import { clickLens, useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const context = 'encryption-host';

describe('encryption in VS Code', () => {
  const sample = useSampleContext(context);
  // Hooks run in registration order, and the keys must be reset while the prompts are still scripted.
  afterEach(() => resetKeys());
  const prompts = useScriptedPrompts();
  const temp = useTempDir();

  const backUp = async () =>
    (await runCommand<BackupResult>('backupStream', { context, streams: 'ORDERS' })).directory ?? '';
  const isDecrypted = async (source: string) => {
    const { whole, archives } = await runCommand<VerifyResult>('verifyBackup', { source });
    return whole && archives.every(({ notDecrypted }) => !notDecrypted);
  };
  const publicKeyIn = (file: string) => /age1\w+/.exec(readFileSync(file, 'utf8'))?.[0] ?? '';
  /** Creates a backup that is encrypted to a key that VS Code does not have. */
  const backUpToNewKey = async () => {
    const key = await generateKey(runtime.threads);
    await setUserSetting('encryptionRecipients', [key.recipient]);
    return { key, source: await backUp() };
  };

  const resetKeys = async () => {
    for (const setting of ['encryptionRecipients', 'encryptionKeyFile']) await setUserSetting(setting, undefined);
    prompts.dismissAll();
    // Every test starts without private keys. One is added first, so that the command always shows its list.
    const adding = prompts.run('addPrivateKey');
    await prompts.pick('Paste the key');
    await prompts.type(/Private key/, (await generateKey(runtime.threads)).identity);
    await adding;
    const forgetting = prompts.run('forgetPrivateKeys');
    await prompts.pick(...(await prompts.readQuickPickItems(/Forget/)).map(({ label }) => label));
    await prompts.answerDialog(/Forget/, 'Forget');
    await forgetting;
  };

  it('saves a new key in a private file, and never overwrites an existing file @quick', async () => {
    writeFileSync(temp('old.txt'), 'an older key');
    const inWorkspace = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'key.txt');
    const command = prompts.run('setUpEncryption');
    await prompts.pick('Create a new key…');
    await prompts.saveAs(temp('old.txt'));
    await prompts.answerDialog(/already exists/, 'Choose Another File…');
    await prompts.saveAs(inWorkspace);
    await prompts.answerDialog(/inside the workspace or a backup folder/, 'Choose Another File…');
    await prompts.saveAs(temp('key.txt'));
    await command;
    assert.deepEqual([readFileSync(temp('old.txt'), 'utf8'), existsSync(inWorkspace)], ['an older key', false]);
    if (process.platform !== 'win32') assert.equal(statSync(temp('key.txt')).mode & 0o777, 0o600);
    assert.deepEqual(readUserSetting('encryptionRecipients'), [publicKeyIn(temp('key.txt'))]);
    const source = await backUp();
    assert.equal(publicKeyIn(join(source, 'manifest.json')), publicKeyIn(temp('key.txt')));
    assert.ok(await isDecrypted(source));
  });

  it('reports in the notification whether a backup is encrypted', async () => {
    const expectNotification = async (command: 'backupAccount' | 'backupAccountConfiguration', text: RegExp) => {
      const running = prompts.run(command, { context });
      await prompts.notification(text);
      await running;
    };
    await expectNotification('backupAccount', /^Backed up and verified (?!.*encrypted)/);
    await setUserSetting('encryptionRecipients', [(await generateKey(runtime.threads)).recipient]);
    await expectNotification('backupAccount', /^Backed up and verified .* The backup is encrypted\./);
    await expectNotification('backupAccountConfiguration', /^Saved the configuration (?!.*is encrypted)/);
  });

  describe('with several keys', () => {
    it('keeps the older private key until the user forgets it', async () => {
      const keys = [await generateKey(runtime.threads), await generateKey(runtime.threads)];
      const sets: string[] = [];
      for (const [index, { fileText }] of keys.entries()) {
        await setUserSetting('encryptionRecipients', undefined);
        writeFileSync(temp(`${index}.txt`), fileText);
        const command = prompts.run('setUpEncryption');
        await prompts.pick('Use a key file…');
        await prompts.type(/Path of the key file/, temp(`${index}.txt`));
        await command;
        sets.push(await backUp());
      }
      assert.deepEqual(await Promise.all(sets.map(isDecrypted)), [true, true]);
      const command = prompts.run('forgetPrivateKeys');
      await prompts.pick(keys[0]?.recipient ?? '');
      await prompts.answerDialog(/Forget 1 private key/, 'Forget');
      await command;
      assert.deepEqual(await Promise.all(sets.map(isDecrypted)), [false, true]);
    });

    it('asks before it encrypts to a public key alone, and rejects a private key there', async () => {
      const { identity, recipient } = await generateKey(runtime.threads);
      const command = prompts.run('setUpEncryption');
      await prompts.pick('Use a public key…');
      await prompts.typeInvalid(/Public key/, identity, /contains a private key/);
      await prompts.type(/Public key/, recipient);
      await prompts.answerDialog(/without a private key/, 'Encrypt');
      await command;
      assert.deepEqual(readUserSetting('encryptionRecipients'), [recipient]);
    });

    it('reads the key file of the setting', async () => {
      const { key, source } = await backUpToNewKey();
      writeFileSync(temp('key.txt'), key.fileText);
      await setUserSetting('encryptionKeyFile', temp('key.txt'));
      assert.ok(await isDecrypted(source));
    });
  });

  describe('without a usable key', () => {
    it('fails a backup instead of writing plaintext if a recipient is invalid', async () => {
      const { recipient } = await generateKey(runtime.threads);
      for (const value of [[recipient.slice(0, -1)], [recipient, 7], [''], recipient]) {
        await setUserSetting('encryptionRecipients', value);
        await assert.rejects(backUp(), { code: 'invalidOption', message: /jetstream\.encryptionRecipients/ });
      }
      assert.ok(!existsSync(sample.path()));
    });

    it('reports that a verification did not decrypt, and verifies again once the key is added', async () => {
      const { key, source } = await backUpToNewKey();
      await prompts.run('verifyBackup', { source, path: source });
      await prompts.notification(/has no damaged files.* the messages were not verified/, 'Add Private Key…');
      await prompts.pick('Paste the key');
      await prompts.type(/Private key/, key.identity);
      await prompts.notification(/is intact: 1 stream, 500 messages/);
    });

    for (const [command, answer] of [['rollBackStream'], ['purgeStream', 'Back up first, then delete']] as const) {
      it(`prompts for the key of the safety backup before the confirmation of ${command}`, async () => {
        await setUserSetting('encryptionRecipients', [(await generateKey(runtime.threads)).recipient]);
        const running = prompts.run(command, { context, stream: 'ORDERS' });
        if (answer !== undefined) await prompts.pick(answer);
        await prompts.readQuickPickItems(/^The safety backup will be encrypted/);
        prompts.escape();
        await running;
      });
    }

    for (const [effect, from, to, button] of [
      ['deletes messages', '"max_msgs": -1', '"max_msgs": 100', 'Back Up and Delete…'],
      ['recreates a stream', '"storage": "file"', '"storage": "memory"', undefined],
    ] as const) {
      it(`prompts for the key of the safety backup before the confirmation of an apply that ${effect}`, async () => {
        const key = await generateKey(runtime.threads);
        await setUserSetting('encryptionRecipients', [key.recipient]);
        await runCommand('backupConfiguration', { context });
        sample.editFile('stream_ORDERS.json', from, to);
        const running = clickLens(`Apply to ${context}`, Uri.file(sample.path('config', 'stream_ORDERS.json')));
        if (button === undefined) await pressPageButton('Recreate…');
        await pressPageButton('Apply (1)');
        if (button !== undefined) await prompts.answerDialog(/^Applying this plan/, button);
        await prompts.pick('Paste the key');
        await prompts.type(/Private key/, key.identity);
        await prompts.type(/Type the name of the stream/, 'ORDERS');
        await running;
        assert.ok(JSON.stringify((await sample.readOrders()).config, undefined, 1).includes(to));
      });
    }

    it('offers to add the key if messages cannot be shown', async () => {
      const { source } = await backUpToNewKey();
      await prompts.run('showMessages', { source, stream: 'ORDERS' });
      await prompts.notification(/Add Private Key/, 'Add Private Key…');
      await prompts.readQuickPickItems(/Where is the private key/);
    });

    it('prompts for the key during a restore, rejects another key, and continues', async () => {
      const before = await readStream(sample.url(), 'ORDERS');
      const { key, source } = await backUpToNewKey();
      await deleteStream(sample.url(), 'ORDERS');
      const command = prompts.run('restoreStream', { source, context });
      await prompts.pick('Paste the key');
      await prompts.typeInvalid(
        /Private key/,
        (await generateKey(runtime.threads)).identity,
        /does not decrypt the backup/,
      );
      await prompts.type(/Private key/, key.identity);
      await (await prompts.review(`Restore ORDERS into ${context}`)).press('Restore');
      await command;
      assert.deepEqual(await readStream(sample.url(), 'ORDERS'), before);
    });
  });
});
