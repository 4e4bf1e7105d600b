import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RetentionPolicy, StorageType } from 'nats';
import { commands, ConfigurationTarget, workspace } from 'vscode';
import type { BackupResult } from '../../../src/extension/api';
import { Disposables } from '../../../src/extension/services/disposables';
import { eventually } from '../../support/eventually';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { createContextsTree } from '../../support/vscode/trees/contextsTree';
import { writeContext } from '../../support/vscode/hostContext';
import { tooltipOf } from '../../support/vscode/trees/rowText';

const backupFolder = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');

/** The newest server version that cannot snapshot memory streams. */
const version = natsServerVersions.at(-2) ?? '';

describe('the last verified backup in the Contexts tree', () => {
  const disposables = new Disposables();
  let server: NatsServer;

  before(async () => {
    server = await startNatsServer({ version });
    await withClient(server.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
      await jsm.streams.add({ name: 'COPY', mirror: { name: 'ORDERS' } });
      await jsm.streams.add({
        name: 'CACHE',
        subjects: ['cache'],
        storage: StorageType.Memory,
        retention: RetentionPolicy.Interest,
      });
      await nc.jetstream().views.kv('settings');
    });
    writeContext('reminded', { url: server.url });
  });
  after(async () => {
    await setReminderDays(undefined);
    disposables.dispose();
    await server.stop();
    rmSync(join(backupFolder, 'reminded'), { recursive: true, force: true });
  });

  const setReminderDays = async (days: number | undefined) =>
    await workspace.getConfiguration('jetstream').update('backupReminderDays', days, ConfigurationTarget.Global);

  it('is shown once for the account, and marks each stream as overdue after the reminder period', async () => {
    const { tree, lastBackups } = createContextsTree(disposables);
    const context = (await tree.getChildren()).find((row) => row.context === 'reminded');
    const streams = async () => (await tree.getChildren(context)).filter(({ stream }) => stream !== undefined);
    /**
     * Returns each stream's name with its backup status, such as `ORDERS backup overdue`, or only the name if it has no
     * status.
     */
    const readStatuses = async () =>
      (await streams()).map((row) => {
        const status = /backup .+/.exec(String(row.item().description));
        return `${row.stream} ${status?.[0] ?? ''}`.trim();
      });
    const expectStatuses = async (...expected: string[]) =>
      await eventually(async () => assert.deepEqual(await readStatuses(), expected));
    const expectAccount = (text: RegExp) =>
      eventually(async () => assert.match(String((await tree.getChildren(context))[0]?.item().description), text));
    const rendered: unknown[] = [];
    disposables.add(tree.onDidChangeTreeData((row) => void rendered.push(row?.stream)));

    await expectStatuses('CACHE', 'COPY', 'KV_settings', 'ORDERS');
    const backup = await commands.executeCommand<BackupResult>('jetstream.backupAccount', {
      context: 'reminded',
      data: true,
    });
    await expectAccount(/^backup (just now|\dm ago)$/);
    assert.equal((await streams()).at(-1)?.item().description, '0 messages');
    assert.deepEqual(
      rendered.filter(Boolean).sort(),
      ['COPY', 'KV_settings', 'ORDERS'],
      'other rows were rendered again',
    );
    const tooltip = (await streams()).at(-1)?.tooltip()?.value.replaceAll('&nbsp;', ' ') ?? '';
    assert.match(tooltip, /Last verified backup: \d{4}.*, (just now|\d+ min ago), 0 messages/);

    const manifest = join(backup.directory ?? '', 'manifest.json');
    const old = readFileSync(manifest, 'utf8')
      .replace(/"started": ".*?"/, '"started": "2020-06-01T12:00:05.000Z"')
      .replaceAll(/"takenAt": ".*?"/g, '"takenAt": "2020-06-01T12:00:07.000Z"');
    writeFileSync(manifest, old);
    await expectAccount(/^backup \d{4}d ago$/);
    assert.deepEqual([...(lastBackups.allOverdue().get('reminded') ?? [])], []);
    // The backup has the time of its set, as in the Backups view, and not that of the stream's snapshot.
    assert.match(tooltipOf((await streams()).at(-1)!), /Last verified backup: 2020-\S+ \d\d:\d\d:05,/);
    await setReminderDays(7);
    await eventually(async () => {
      const statuses = await readStatuses();
      const overdueStatus = 'backup overdue';
      assert.deepEqual(statuses, [
        'CACHE',
        `COPY ${overdueStatus}`,
        `KV_settings ${overdueStatus}`,
        `ORDERS ${overdueStatus}`,
      ]);
    });
    assert.match(tooltipOf((await streams()).at(-1)!), /No verified backup in the last 7 days.*\d{4} days ago/s);

    rmSync(backup.directory ?? '', { recursive: true });
    const noBackupStatus = 'backup overdue';
    await expectStatuses(
      'CACHE',
      `COPY ${noBackupStatus}`,
      `KV_settings ${noBackupStatus}`,
      `ORDERS ${noBackupStatus}`,
    );
    await eventually(async () => {
      for (const row of await streams()) assert.match(tooltipOf(row), /Last verified backup: none/);
    });
    assert.deepEqual([...(lastBackups.allOverdue().get('reminded') ?? [])], ['COPY', 'KV_settings', 'ORDERS']);
    await setReminderDays(undefined);
    await expectStatuses('CACHE', 'COPY', 'KV_settings', 'ORDERS');
  });
});
