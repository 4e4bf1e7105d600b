import assert from 'node:assert/strict';
import { findBreakingChanges } from '../../support/surface/findBreakingChanges';
import { readSurface } from '../../support/surface/readSurface';
import type { Schema } from '../../support/surface/schema';
import { readAnnouncedNames, readRecordedSurface, type Surface } from '../../support/surface/surface';

describe('the public surface', () => {
  let current: Surface;
  before(() => {
    current = readSurface();
  });

  function findUnannounced(released: Surface, changed: Surface, announced: ReadonlySet<string>): string[] {
    return findBreakingChanges(released, changed)
      .filter(({ name }) => !announced.has(name))
      .map(({ text }) => text);
  }

  it('breaks nothing of the latest release that no step under "Unreleased", "What to do" names in backticks', () => {
    assert.deepEqual(findUnannounced(readRecordedSurface(), current, readAnnouncedNames()), []);
  });

  function findBreaksAfter(change: (surface: Surface) => unknown, changelog = ''): string[] {
    const changed = structuredClone(current);
    change(changed);
    return findUnannounced(current, changed, readAnnouncedNames(changelog));
  }
  const optionsSchemaOf = (surface: Surface) => surface.definitions['RestoreStreamOptions']!;
  const resultSchemaOf = (surface: Surface) => surface.definitions['TestContextResult']!;
  const settingSchemaOf = (surface: Surface) => surface.inputs['setting jetstream.maxParallelTransfers']!;
  const taskSchemaOf = (surface: Surface) => surface.inputs['task jetstream']!;
  const orNull = (schema: Schema | undefined): Schema => ({ anyOf: [schema!, { type: 'null' }] });

  const breakingChanges: Record<string, (surface: Surface) => unknown> = {
    'command jetstream.cancel was removed': (s) => s.names.splice(s.names.indexOf('command jetstream.cancel'), 1),
    'chat tool jetstream_plan was removed': (s) => delete s.inputs['chat tool jetstream_plan'],
    'CLI backup.--no-data was removed': (s) => delete s.inputs['CLI backup']!.properties!['--no-data'],
    'exit code 4 for damaged was removed': (s) => s.names.splice(s.names.indexOf('exit code 4 for damaged'), 1),
    'options restoreStream.cluster was removed': (s) => delete optionsSchemaOf(s).properties!['cluster'],
    'options restoreStream.cluster is now required': (s) => optionsSchemaOf(s).required!.push('cluster'),
    'options restoreStream.tags is no longer array': (s) =>
      (optionsSchemaOf(s).properties!['tags'] = { type: 'string' }),
    'options restoreStream.cluster is now limited to ["a"]': (s) =>
      (optionsSchemaOf(s).properties!['cluster']!.enum = ['a']),
    'result testContext.serverName was removed': (s) => delete resultSchemaOf(s).properties!['serverName'],
    'result testContext.serverName is now optional': (s) => resultSchemaOf(s).required!.shift(),
    'result testContext.serverName can now be null': (s) =>
      (resultSchemaOf(s).properties!['serverName'] = orNull(resultSchemaOf(s).properties!['serverName'])),
    'setting jetstream.maxParallelTransfers has another default': (s) => (settingSchemaOf(s).default = 3),
    'setting jetstream.maxParallelTransfers has another scope': (s) => (settingSchemaOf(s).scope = 'machine'),
    'task jetstream.streams allows fewer items': (s) => (taskSchemaOf(s).properties!['streams']!.maxItems = 1),
    'task jetstream.context has another pattern': (s) => (taskSchemaOf(s).properties!['context']!.pattern = '^a'),
    'setting jetstream.maxParallelTransfers has a lower maximum': (s) => (settingSchemaOf(s).maximum = 4),
    'task jetstream.action lost the value "backup"': (s) => taskSchemaOf(s).properties!['action']!.enum!.shift(),
    'task jetstream.streams[] is no longer string': (s) =>
      (taskSchemaOf(s).properties!['streams']!.items = { type: 'object' }),
  };
  for (const [expected, change] of Object.entries(breakingChanges)) {
    it(`detects that ${expected} @full`, () => assert.deepEqual(findBreaksAfter(change), [expected]));
  }

  describe('with a removed flag, a lost value and another default @full', () => {
    const change = (surface: Surface): void => {
      delete surface.inputs['CLI backup']!.properties!['--no-data'];
      taskSchemaOf(surface).properties!['action']!.enum!.shift();
      settingSchemaOf(surface).default = 3;
    };
    const step = '- Replace `backup --no-data`, and set `jetstream.maxParallelTransfers` to 2.';

    it('passes if the upgrade steps of the next release name them', () => {
      assert.deepEqual(findBreaksAfter(change, `## Unreleased\n\n### What to do\n\n${step}\n`), []);
    });

    const otherChangelogs: Record<string, string> = {
      'an earlier release': `## Unreleased\n\n### What to do\n\n## 1.0.0\n\n### What to do\n\n${step}`,
      'another section': `## Unreleased\n\n### What to do\n\n### Changed behavior\n\n${step}`,
      'plain text': `## Unreleased\n\n### What to do\n\n${step.replaceAll('`', '')}`,
      'a longer name':
        '## Unreleased\n\n### What to do\n\n- Use `--no-data-at-all`, `backups` and `maxParallelTransfers2`.',
    };
    for (const [place, changelog] of Object.entries(otherChangelogs)) {
      it(`fails if they appear only in ${place}`, () => assert.equal(findBreaksAfter(change, changelog).length, 3));
    }
  });

  it('does not report added commands, options, result fields or values as breaking changes', () => {
    const breaks = findBreaksAfter((surface) => {
      surface.names.push('command jetstream.added');
      optionsSchemaOf(surface).properties!['added'] = { type: 'string' };
      optionsSchemaOf(surface).properties!['cluster'] = orNull(optionsSchemaOf(surface).properties!['cluster']);
      resultSchemaOf(surface).properties!['added'] = { type: 'string' };
      resultSchemaOf(surface).required!.push('added');
      surface.definitions[surface.definitions['BackupError']!.properties!['code']!.$ref!]!.enum!.push('added');
      taskSchemaOf(surface).properties!['action']!.enum!.push('added');
      settingSchemaOf(surface).maximum = 1000;
    });
    assert.deepEqual(breaks, []);
  });
});
