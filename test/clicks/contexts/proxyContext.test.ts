import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import type { ContextFile } from '../../../src/engine';
import { useRoutes, webSocketConfig, webSocketPortOf } from '../../support/servers/network/routes';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { openVscode } from '../../support/vscode/servedVscode';

describe('a context with a proxy in the workbench', () => {
  const routes = useRoutes();

  it('backs up over wss:// through a SOCKS proxy, with the authority from SSL_CERT_FILE', async () => {
    const { ca, config } = routes.createTls();
    const server = await routes.startServer(webSocketConfig(config));
    await createSampleStreams(server.url);
    const proxy = await routes.startProxy({ user: 'anna', password: 'tunnel-pa55' });
    const proxyUrl = `socks5://anna:tunnel-pa55@127.0.0.1:${proxy.port}`;
    const workspace = routes.temp('workspace');
    mkdirSync(workspace);
    const env = { XDG_CONFIG_HOME: routes.temp('config'), SSL_CERT_FILE: ca };
    const vscode = routes.cleanUp(await openVscode({ workspace, env, theme: 'dark' }), (each) => each.close());
    await vscode.openContainer('JetStream');

    await vscode.runCommand('NATS JetStream: Add Context…');
    await vscode.waitForInputPrompt(/^Server URLs/);
    await vscode.typeInput(`wss://127.0.0.1:${webSocketPortOf(server)}/nats`);
    await vscode.pickQuickPick('More Options…');
    await vscode.quickPickRow('SOCKS5 proxy').waitFor();
    await vscode.screenshot('contexts-add-settings');
    await vscode.pickMany(['SOCKS5 proxy']);
    await vscode.waitForInputPrompt(/^Proxy URL/);
    await vscode.screenshot('contexts-add-proxy');
    await vscode.typeInput('http://proxy');
    await vscode.waitForInputPrompt(/has a scheme other than socks5/);
    await vscode.typeInput(proxyUrl);
    await vscode.pickQuickPick('None');
    await vscode.waitForInputPrompt(/^Context name/);
    await vscode.typeInput('edge');
    await vscode.waitForNotification('Context "edge" was saved and works');
    const saved = JSON.parse(
      readFileSync(routes.temp('config', 'nats', 'context', 'edge.json'), 'utf8'),
    ) as ContextFile;
    assert.equal(saved.socks_proxy, proxyUrl);

    await vscode.runCommand('NATS JetStream: Back Up Account');
    await vscode.waitForNotification(/Backed up and verified 3 streams/);
    // One connection is from the extension host, and the others are from its workers.
    assert.ok(proxy.log().split('connected to').length > 2, proxy.log());
    const tooltip = await vscode.readRowTooltip('Contexts', /^edge/, 'contexts-proxy-tooltip');
    assert.match(tooltip, new RegExp(`SOCKS5 proxy\\W+127.0.0.1:${proxy.port}`));
    assert.doesNotMatch(tooltip, /anna|pa55/);
  });
});
