import assert from 'node:assert/strict';
import { commands } from 'vscode';
import { viewIds, type RowCommandName, type ApiCommandName } from '../../../src/extension/ids';
import { Disposables } from '../../../src/extension/services/disposables';
import type { Row } from '../../../src/extension/views/row';
import type { BackupResult } from '../../../src/extension/api';
import { eventually } from '../../support/eventually';
import { createTestBackupsTree } from '../../support/vscode/trees/backupsTree';
import { createContextsTree } from '../../support/vscode/trees/contextsTree';
import { buildRowMenu, listCommands } from '../../support/vscode/trees/rowMenu';
import { useSampleContext } from '../../support/vscode/sampleContext';

const context = 'menus';

/** Asserts that the context menu of a row contains each of the commands. */
function assertMenuContains(
  view: string,
  row: Row | undefined,
  commandNames: (ApiCommandName | RowCommandName)[],
): void {
  const offered = listCommands(buildRowMenu(view, row?.item().contextValue ?? assert.fail('the row does not exist')));
  assert.deepEqual(
    commandNames.filter((name) => offered.includes(name)),
    commandNames,
  );
}

describe('context menus', () => {
  let disposables: Disposables;
  beforeEach(() => {
    disposables = new Disposables();
  });
  afterEach(() => disposables.dispose());
  const sample = useSampleContext(context);

  it('offer the backup, restore and compare commands on a context and its streams', async () => {
    const { tree } = createContextsTree(disposables);
    const row = (await tree.getChildren()).find((each) => each.context === context);
    assertMenuContains(viewIds.contexts, row, ['backupConfiguration', 'compareWithLive', 'restoreStream']);
    const orders = (await tree.getChildren(row)).find(({ stream }) => stream === 'ORDERS');
    assertMenuContains(viewIds.contexts, orders, ['backupStream', 'changeStreams', 'compareWithLive']);
  });

  it('offer the restore and compare commands on a backup set', async () => {
    const { directory } = await commands.executeCommand<BackupResult>('jetstream.backupAccount', {
      context,
      data: true,
    });
    const { tree } = await createTestBackupsTree(disposables, sample.path());
    const findSet = async (parent?: Row): Promise<Row | undefined> => {
      const rows = await tree.getChildren(parent);
      const set = rows.find(({ source }) => source === directory);
      return set ?? (await Promise.all(rows.filter(({ source }) => !source).map(findSet))).find(Boolean);
    };
    await eventually(async () =>
      assertMenuContains(viewIds.backups, await findSet(), ['compareBackups', 'compareWithLive', 'restoreStream']),
    );
  });
});
