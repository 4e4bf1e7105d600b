import assert from 'node:assert/strict';
import { commands, Uri, window, workspace } from 'vscode';
import { eventually } from '../../support/eventually';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';
import { findPageButton } from '../../support/vscode/pages/pageButtons';

const context = 'runbook-host';

describe('a runbook', () => {
  const servers: NatsServer[] = [];
  before(async () => {
    const server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    servers.push(server);
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    writeContext(context, { url: server.url });
  });
  afterEach(() => commands.executeCommand('workbench.action.closeAllEditors'));
  after(async () => {
    for (const server of servers.reverse()) await server.stop();
  });

  const expectText = (text: RegExp) =>
    eventually(() => assert.match(window.activeTextEditor?.document.getText() ?? '', text));
  const refresh = () => commands.executeCommand('jetstream.refresh', {});

  it('updates as its account changes, and lists restore steps from the backups while no server responds', async () => {
    await commands.executeCommand('jetstream.openRunbook', { context });
    await expectText(/^ {2}1\. Back up ORDERS\./m);
    await findPageButton('Back Up ORDERS');
    await commands.executeCommand('jetstream.backupStream', { context, streams: 'ORDERS' });
    await expectText(/^✓ 1\. ORDERS has a verified backup\./m);
    servers[0]?.signal('SIGTERM');
    await refresh();
    await expectText(/^No response since .*[^]*Restore ORDERS to the new server or cluster\./m);
    await findPageButton('Restore ORDERS…');
    for (const server of [...servers]) servers.push(await server.restart());
    await refresh();
    await expectText(/^Checked at .* updates automatically[^]*^✓ 1\./m);
  });

  it('shows only a notice and a button to reopen it if it is from a previous window', async () => {
    const uri = Uri.from({ scheme: 'jetstream-runbook', path: '/Runbook for other', query: 'other' });
    const document = await workspace.openTextDocument(uri);
    assert.equal(document.getText(), 'This runbook is from a previous window.\n\n Open the Runbook for other ');
  });
});
