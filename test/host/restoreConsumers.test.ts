import assert from 'node:assert/strict';
import { realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { workspace } from 'vscode';
import type { BackupResult, RestoreConsumersResult } from '../../src/extension/api';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import {
  consume,
  createConsumer,
  createNumberedStream,
  deleteConsumer,
  publishNumbered,
} from '../support/streams/consumerClients';
import { writeContext } from '../support/vscode/hostContext';
import { pressStepButton } from '../support/vscode/pressStepButton';
import { runCommand } from '../support/vscode/remoteLocation';
import { useScriptedPrompts } from '../support/vscode/scriptedPrompts';

const context = 'consumers-host';

describe('Restore Consumer', () => {
  const prompts = useScriptedPrompts();
  let server: NatsServer;
  let stream = '';
  let streams = 0;
  const next = async () => (await consume(server.url, stream, 'billing', 1))[0];
  const restore = (options: object) =>
    runCommand<RestoreConsumersResult>('restoreConsumers', { context, stream, consumers: 'billing', ...options });
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    writeContext(context, { url: server.url });
    await runCommand('refresh', {});
  });
  after(async () => {
    await server?.stop();
    const folder = realpathSync(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '');
    rmSync(join(folder, 'jetstream-backups', context), { recursive: true, force: true });
  });

  /** Backs up a stream whose consumer is at sequence 41, and lets the consumer continue to 56. */
  async function backUpBilling(config: object = {}, consumer: object = {}): Promise<string> {
    stream = `ORDERS${++streams}`;
    await createNumberedStream(server.url, stream, 0, config);
    await createConsumer(server.url, stream, 'billing', consumer);
    await publishNumbered(server.url, stream, 60);
    await consume(server.url, stream, 'billing', 40);
    const { directory = '' } = await runCommand<BackupResult>('backupStream', { context, streams: [stream] });
    await consume(server.url, stream, 'billing', 15);
    return directory;
  }

  it('uses the latest backup when called with options, and changes nothing in a dry run @quick', async () => {
    const source = await backUpBilling();
    const planned = await restore({ dryRun: true });
    assert.deepEqual([planned.source, planned.consumers[0]?.redelivered], [source, 15]);
    assert.equal(await next(), 56);
    assert.equal((await restore({})).consumers[0]?.previousSeq, '57');
    assert.equal(await next(), 41);
    for (const [option, value] of Object.entries({
      consumers: undefined,
      until: 'noon',
      startSequence: 1,
      subjects: '>',
    }))
      await assert.rejects(restore({ [option]: value }), { code: 'invalidOption', option });
  });

  it('offers the backed-up position on a live consumer, and an undo', async () => {
    await backUpBilling();
    const command = prompts.run('restoreConsumers', { context, stream, consumer: 'billing' });
    await prompts.pick('Sequence 41');
    await prompts.answerDialog(
      /billing: moves from sequence 56 to 41\. It will deliver 15 messages again\./,
      'Restore',
    );
    await prompts.notification(/^billing continues at sequence 41 of ORDERS\d\. It was at sequence 56\./, 'Undo…');
    await command;
    await prompts.answerDialog(/moves from sequence 41 to 56\. It will skip 15 messages\./, 'Restore');
    await prompts.notification(/^billing continues at sequence 56/);
    assert.equal(await next(), 56);
  });

  it('uses the position that a step advises', async () => {
    await backUpBilling();
    const command = pressStepButton({ kind: 'restoreConsumer', stream, consumer: 'billing', until: '0' }, context);
    await prompts.answerDialog(/moves from sequence 56 to 1\./, 'Restore');
    await command;
    assert.equal(await next(), 1);
  });

  it('restores the only missing consumer of a stream, and offers a start sequence with its warning', async () => {
    await backUpBilling({}, { deliver_policy: 'new' });
    await deleteConsumer(server.url, stream, 'billing');
    const command = prompts.run('restoreConsumers', { context, stream });
    await prompts.pick('Sequence 41');
    await prompts.answerDialog(/deliver policy new.* will then fail/, 'Use a Start Sequence');
    await prompts.notification(/^billing continues at sequence 41/);
    await command;
    assert.equal(await next(), 41);
  });

  it('needs the typed name to skip messages of a work queue', async () => {
    await backUpBilling({ retention: 'workqueue' });
    await assert.rejects(restore({ until: '58' }), { code: 'confirmationRequired' });
    const command = prompts.run('restoreConsumers', { context, stream, consumer: 'billing' });
    await prompts.pick('Enter a time or sequence…');
    await prompts.type(/Continue after which time or sequence/, '58');
    await prompts.answerDialog(/It will skip 3 messages, which the stream can then delete/, 'Restore');
    await prompts.type(/Type its name to confirm/, stream);
    await prompts.notification(/^billing continues at sequence 59/);
    await command;
    assert.equal(await next(), 59);
  });
});
