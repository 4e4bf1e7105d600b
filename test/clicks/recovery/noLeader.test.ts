import assert from 'node:assert/strict';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { Deployment } from '../../support/servers/deployment';
import { natsServerVersions } from '../../support/servers/tools';
import { fillStorage } from '../../support/streams/fillStorage';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('A stream that elects no leader, by clicks', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is shown in the Recovery view with full storage as a possible cause', async () => {
    const version = natsServerVersions.at(-1) ?? '';
    const options = { version, clusters: { east: ['n1', 'n2', 'n3'] }, jetstream: 'max_file_store: 2MB' };
    const site = cleanUp(await Deployment.start(options), (each) => each.stop());
    await fillStorage(site);
    const shop = { url: site.server('n1').url, user: 'app', password: 'app' };
    const vscode = cleanUp(await openWithContexts(temp(), { shop }), (each) => each.close());
    await vscode.runCommand('NATS JetStream: Assess Recovery');
    await vscode.expandTreeRow('Recovery', /^ORDERS.*no leader/);
    assert.match(await vscode.readRowTooltip('Recovery', /^ORDERS/), /storage is full/);
    await vscode.screenshot('recovery-no-leader');
  });
});
