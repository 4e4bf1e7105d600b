import assert from 'node:assert/strict';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { MqttClient, mqttConfig } from '../../support/servers/mqttClient';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

const stream = '$MQTT_rmsgs';
const publish = [
  ...['INFO', 'SNAPSHOT', 'RESTORE'].map((operation) => `$JS.API.STREAM.${operation}.${stream}`),
  '$JS.SNAPSHOT.>',
];
const users = [
  { user: 'admin', password: 'secret' },
  { user: 'limited', password: 'secret', permissions: { publish, subscribe: ['_INBOX.>'] } },
];
const config = `${mqttConfig}\nauthorization { users: ${JSON.stringify(users, null, 2)} }\nno_auth_user: admin`;

describe('a user who may not list streams, in the workbench', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('backs up an MQTT stream by name, and gets the advice to restart the server after restoring it', async () => {
    const version = natsServerVersions.at(-1) ?? '';
    const server = cleanUp(await startNatsServer({ version, config }), (each) => each.stop());
    const client = cleanUp(await MqttClient.connect(server, 'sensor'), (each) => each.close());
    await client.publish('state', 'on', { retain: true });
    const contexts = { limited: { url: server.url, user: 'limited', password: 'secret' } };
    const vscode = cleanUp(await openWithContexts(temp(), contexts), (each) => each.close());

    await vscode.runCommand('NATS JetStream: Back Up Streams…');
    await vscode.waitForInputPrompt(/may not list streams/);
    await vscode.screenshot('limited-name');
    await vscode.typeInput(stream);
    await vscode.waitForNotification(/Backed up and verified/);

    await deleteStream(server.url, stream);
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    await vscode.review.waitFor(/Restart the server[^]*limits were not checked/);
    await vscode.screenshot('limited-plan');
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restart the server/);
    await eventually(async () => assert.match(await vscode.editorText(), /Restart the server/));
    await vscode.screenshot('limited-result');
  });
});
