import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { eventually } from '../../support/eventually';
import { useTempDir } from '../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import type { NatsServer } from '../../support/servers/natsServer';
import { withClient } from '../../support/streams/sampleStreams';

/**
 * Publishes messages with invalid and unterminated headers over the raw protocol, because no client library would send
 * them.
 */
async function publishMalformedHeaders({ host, port, url }: NatsServer): Promise<void> {
  await withClient(url, async (_, jsm) => {
    await jsm.streams.add({ name: 'ODD', subjects: ['odd'] });
    const socket = connect(port, host);
    const messages = ['garbage', 'NATS/1.0\r\nA: b', 'NATS/1.0\r\nA: b\r\n\r\n'].map(
      (headers) => `HPUB odd ${headers.length} ${headers.length + 4}\r\n${headers}body\r\n`,
    );
    socket.write(`CONNECT {"headers":true,"verbose":false}\r\n${messages.join('')}PING\r\n`);
    try {
      await eventually(async () => assert.equal((await jsm.streams.info('ODD')).state.messages, 3));
    } finally {
      socket.destroy();
    }
  });
}

eachServer('messages with malformed headers', (server) => {
  const temp = useTempDir();
  const verify = async (source: string) =>
    (await finishRun((ctx) => verifyBackup({ source, parallel: 1 }, ctx))).result;

  it('pass verification in a backup set, but are reported in a NATS CLI backup, where they could be corruption', async () => {
    await publishMalformedHeaders(server());
    const settings = plainSettings(server().url);
    const { directory = '', streams } = (await runBackup(backupRequest(settings, temp('backups')))).result;
    assert.equal(streams[0]?.outcome, 'backedUp', streams[0]?.error?.message);
    assert.equal((await verify(directory)).whole, true);

    await runNatsCliOrThrow(['--server', server().url, 'backup', 'stream', 'ODD', temp('cli'), '--no-progress']);
    const { archives } = await verify(temp('cli'));
    assert.deepEqual(
      archives[0]?.problems.map(({ code }) => code),
      ['archiveDamaged'],
    );
    assert.match(archives[0]?.problems[0]?.message ?? '', /has 2 messages whose headers/);

    await withClient(server().url, async (_, jsm) => void (await jsm.streams.delete('ODD')));
    const { plan, result } = await runRestore(restoreRequest(settings, temp('cli')));
    assert.match(plan.streams[0]?.warnings.map(textOfWarning).join() ?? '', /has 2 messages whose headers/);
    assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
  });
});
