import assert from 'node:assert/strict';
import { viewIds } from '../../../../src/extension/ids';
import { allRowCommands, buildRowMenu, listCommands, type RowMenu } from '../../../support/vscode/trees/rowMenu';

const maxTopLevelCommands = 6;
const maxTopLevelEntries = 8;
const maxButtons = 5;

/** Returns every context value that has one alternative of each part. An empty alternative omits the part. */
function combine(...parts: string[][]): string[] {
  return parts.reduce((values, part) => values.flatMap((value) => part.map((each) => `${value} ${each}`.trim())));
}

const optional = (flag: string) => ['', flag];
const places = ['remote', 'onDisk', 'onDisk inside'];
const bucketRows = [
  'entry open compare history restore',
  'entryGroup restore',
  ...combine(['bucketList filter compare refresh'], ['close', 'find'], optional('restore')),
];

/** The context values that the rows of each view can have. */
const contextValuesByView = {
  [viewIds.contexts]: [
    ...combine(['stream file'], ...['bucket', 'reset', 'left', 'clustered', 'mirror'].map(optional)),
    ...combine(['context'], ['', 'damaged', 'lost', 'outage', 'unfinished'], optional('selected')),
    ...combine(['consumer durable', 'consumer ephemeral'], optional('clustered'), [
      '',
      'withoutFile',
      'differs',
      'unreadable',
    ]),
    ...[
      'stream unanswered',
      'files',
      'file differs',
      'file only',
      'file only savedStream',
      'file only savedConsumer',
      'file unusable',
    ],
    ...['dataLoss', 'error', 'error consent', 'connect', ...bucketRows],
  ],
  [viewIds.backups]: [
    ...combine(['backup set', 'backup damaged', 'backup accountFolder'], optional('opened'), places),
    ...combine(['folder', 'configuration', 'overwritten streamFolder'], optional('opened'), places),
    ...combine(['contextGroup'], optional('configured'), places),
    ...combine(['stream verified'], optional('bucket'), places),
    ...combine(['streamWithoutData configurationOnly', 'streamWithoutData failed', 'overwritten'], places),
    ...combine(
      ['configuration saved', 'configurationFile', 'file', 'undo', 'safetyBackups', 'partial', 'partial abandoned'],
      places,
    ),
    ...['location remote', 'error storageUnavailable', 'error storageDenied', 'error keyRequired', ...bucketRows],
  ],
  [viewIds.bucket]: bucketRows,
  [viewIds.recovery]: [
    ...combine(
      ['recovery stream'],
      ['', 'restoreStream', 'restoreLostStreams', 'promoteMirror', 'removePeer', 'backupStream scaleReplicas'],
      ...['reset', 'left'].map(optional),
    ),
    ...['recovery', 'recovery supposed', 'savedStream', 'savedStream deleted', 'savedStream reset'],
    ...['dataLoss', 'server offline', 'peer offline', 'unfinishedOperation'],
  ],
};

describe('the context menus of rows', () => {
  const rows = Object.entries(contextValuesByView).flatMap(([view, values]) =>
    values.flatMap((value) =>
      [false, true].map((isWeb) => ({ name: `${view}: ${value}`, menu: buildRowMenu(view, value, { isWeb }) })),
    ),
  );
  const assertEveryMenu = (isValid: (menu: RowMenu) => boolean) =>
    assert.deepEqual([...new Set(rows.filter(({ menu }) => !isValid(menu)).map(({ name }) => name))], []);

  it(`have at most ${maxTopLevelCommands} top-level commands, and ${maxTopLevelEntries} entries with the submenus`, () => {
    assertEveryMenu(({ commands }) => commands.length <= maxTopLevelCommands);
    assertEveryMenu(({ commands, submenus }) => commands.length + submenus.size <= maxTopLevelEntries);
  });

  it('have no submenu with fewer than two commands', () => {
    assertEveryMenu(({ submenus }) => [...submenus.values()].every((commands) => commands.length >= 2));
  });

  it('list each command once', () => {
    assertEveryMenu((menu) => new Set(listCommands(menu)).size === listCommands(menu).length);
  });

  it(`come with at most ${maxButtons} inline actions`, () => {
    assertEveryMenu(({ buttons }) => buttons.length <= maxButtons);
  });

  it('include every inline action, so that each is reachable by keyboard', () => {
    assertEveryMenu(({ buttons, commands }) => buttons.every((button) => commands.includes(button)));
  });

  it('offer every contributed command on some row', () => {
    const offered = new Set(rows.flatMap(({ menu }) => listCommands(menu)));
    assert.deepEqual(
      allRowCommands.filter((command) => !offered.has(command)),
      [],
    );
  });

  it('offer a schedule while a context has a problem', () => {
    for (const problem of ['lost', 'outage', 'unfinished'])
      assert.ok(buildRowMenu(viewIds.contexts, `context ${problem}`).commands.includes('scheduleBackups'), problem);
  });

  it('come with inline actions to back up and restore', () => {
    const buttonsOf = (view: string, value: string) => buildRowMenu(view, value).buttons;
    assert.deepEqual(buttonsOf(viewIds.contexts, 'context selected'), ['backupAccount', 'restoreStream']);
    assert.deepEqual(buttonsOf(viewIds.contexts, 'stream file'), ['backupStream', 'restoreStream']);
    assert.deepEqual(buttonsOf(viewIds.contexts, 'stream file bucket'), ['backupStream', 'restoreEntry']);
    assert.deepEqual(buttonsOf(viewIds.contexts, 'context lost').sort(), ['backupAccount', 'restoreLostStreams']);
    assert.deepEqual(buttonsOf(viewIds.contexts, 'context unfinished').sort(), ['backupAccount', 'resolveOperation']);
    assert.deepEqual(buttonsOf(viewIds.contexts, 'context damaged'), []);
    assert.deepEqual(buttonsOf(viewIds.backups, 'stream verified remote'), ['restoreStream']);
    assert.deepEqual(buttonsOf(viewIds.backups, 'contextGroup remote'), ['showBackupHistory']);
  });
});
