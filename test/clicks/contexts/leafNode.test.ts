import { mkdirSync, writeFileSync } from 'node:fs';
import { useTempDir } from '../../support/disk/tempDir';
import { acrossLeafNode } from '../../support/servers/acrossLeafNode';
import { newestVersion } from '../../support/servers/tools';
import { openVscode } from '../../support/vscode/servedVscode';

describe('a stream behind a leaf node in the workbench', () => {
  const temp = useTempDir();

  it('asks before it shows the messages of a large stream', () =>
    acrossLeafNode({ version: newestVersion, streamsOn: 'hub' }, async ({ settings, nc, jsm }) => {
      await jsm.streams.add({ name: 'PHOTOS' });
      for (let id = 0; id < 30; id += 1) await nc.jetstream().publish('PHOTOS', new Uint8Array(30_000));
      const workspace = temp('workspace');
      const contexts = temp('config', 'nats', 'context');
      for (const folder of [workspace, contexts]) mkdirSync(folder, { recursive: true });
      const context = { url: `nats://${settings.servers[0]}`, jetstream_domain: 'hub' };
      writeFileSync(temp('config', 'nats', 'context', 'edge.json'), JSON.stringify(context));
      const vscode = await openVscode({ workspace, env: { XDG_CONFIG_HOME: temp('config') } });
      try {
        await vscode.openContainer('JetStream');
        await vscode.expandTreeRow('Contexts', /^edge/);
        await vscode.runContextMenuEntry('Contexts', /^PHOTOS/, 'Show Messages');
        await vscode.page
          .getByText(/Cannot.read.the.messages.of.stream.PHOTOS/)
          .first()
          .waitFor();
        await vscode.screenshot('leaf-node-messages');
        await vscode.page.getByRole('button', { name: 'Show Anyway' }).click();
        await vscode.page.getByRole('tab', { name: /Messages of PHOTOS/ }).waitFor();
      } finally {
        await vscode.close();
      }
    }));
});
