import { realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { commands, workspace } from 'vscode';
import { createBackup } from '../disk/backupSetFixtures';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { natsServerVersions } from '../servers/tools';
import { writeContext } from '../vscode/hostContext';
import { CliBuckets } from './cliBuckets';

/** Starts a server with empty buckets for each host test of the enclosing `describe`, and removes its backups afterward. */
export function useBucketServer(context: string) {
  const folder = join(realpathSync(workspace.workspaceFolders?.[0]?.uri.fsPath ?? ''), 'jetstream-backups');
  let server: NatsServer;
  beforeEach(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await new CliBuckets(server.url).create();
    writeContext(context, { url: server.url });
    await commands.executeCommand('jetstream.refresh', {});
  });
  afterEach(async () => {
    await server?.stop();
    rmSync(join(folder, context), { recursive: true, force: true });
  });
  return {
    url: () => server.url,
    cli: () => new CliBuckets(server.url),
    backUp: () => createBackup(server.url, context, folder),
  };
}
