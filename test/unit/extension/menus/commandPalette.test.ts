import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { contextKeys } from '../../../../src/extension/ids';
import { repositoryRoot } from '../../../support/servers/tools';

interface Manifest {
  contributes: {
    commands: { command: string; title: string; category: string }[];
    menus: Record<string, { command?: string; when?: string; group?: string }[]>;
  };
}

const maxPermanentCommands = 19;

const readJson = <T>(name: string) => JSON.parse(readFileSync(join(repositoryRoot, name), 'utf8')) as T;

describe('the Command Palette', () => {
  const { commands, menus } = readJson<Manifest>('package.json').contributes;
  const { commandPalette = [], ...otherMenus } = menus;
  const texts = readJson<Record<string, string>>('package.nls.json');
  const conditions = new Map(commandPalette.map(({ command, when }) => [command, when]));
  const entries = commands.map(({ command, title, category }) => ({
    name: command.replace('jetstream.', ''),
    label: `${category}: ${texts[title.slice(1, -1)]}`,
    when: conditions.get(command),
  }));
  const permanent = entries.filter(({ when }) => when === undefined);
  const listed = entries.filter(({ when }) => when !== 'false');

  it(`always lists at most ${maxPermanentCommands} commands`, () => {
    assert.ok(permanent.length <= maxPermanentCommands, permanent.map(({ label }) => label).join('\n'));
  });

  it('lists the other commands only for a kind of document or a context key of the extension', () => {
    const knownKeys: string[] = [...Object.values(contextKeys), 'resourceScheme', 'resourcePath'];
    const keys = listed.flatMap(({ when }) => when?.split(/ && | \|\| /).map((term) => term.split(' ')[0]) ?? []);
    assert.deepEqual(
      keys.filter((key = '') => !knownKeys.includes(key)),
      [],
    );
  });

  it('leaves out only commands that the keyboard reaches in a menu, a document or a row', () => {
    // Inline actions do not count, because they need the mouse.
    const inMenus = Object.values(otherMenus)
      .flat()
      .flatMap(({ command, group }) => (group?.startsWith('inline') ? [] : (command ?? [])))
      .map((command) => command.split('.')[1]);
    const planButtons = [
      'applyPlanAndMerge',
      'applyPlanCreations',
      'planDeletions',
      'planRecreation',
      'togglePlanUpdates',
      'undoPlan',
    ];
    const runbookButtons = ['dismissConsumers'];
    const rowClicks = ['showMoreEntries'];
    // Without options, this is Restore Lost Streams.
    const apiAliases = ['repair'];
    assert.deepEqual(
      entries
        .filter(({ when }) => when === 'false')
        .map(({ name }) => name.replace('.inTitle', ''))
        .filter((name) => !inMenus.includes(name))
        .sort(),
      [...planButtons, ...runbookButtons, ...rowClicks, ...apiAliases].sort(),
    );
  });

  for (const [word, name] of Object.entries({
    save: 'backupConfiguration',
    export: 'backupConfiguration',
    update: 'restoreConfiguration',
    diff: 'compareWithLive',
    apply: 'restoreConfiguration',
  })) {
    it(`finds only ${name} for "JetStream ${word}"`, () => {
      const matches = listed.filter(({ label }) => new RegExp(`^NATS JetStream\\b.*\\b${word}`, 'i').test(label));
      assert.deepEqual(
        matches.map((each) => [each.name, each.when]),
        [[name, undefined]],
      );
    });
  }

  it('finds the commands that copy backups and streams for "copy"', () => {
    assert.deepEqual(listed.flatMap(({ name, label }) => (/copy/i.test(label) ? name : [])).sort(), [
      'copyBackup',
      'copyStream',
    ]);
  });

  it('finds every command for "nats"', () => {
    assert.deepEqual(
      listed.filter(({ label }) => !/^nats /i.test(label)),
      [],
    );
  });

  it('never lists a command that deletes a stream', () => {
    assert.deepEqual(
      listed.filter(({ label }) => /(Delete|Purge) Stream/.test(label)),
      [],
    );
  });
});
