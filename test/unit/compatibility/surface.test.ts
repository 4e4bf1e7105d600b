import assert from 'node:assert/strict';
import { repositoryRoot } from '../../support/servers/tools';
import { findBreakingChanges } from '../../support/surface/findBreakingChanges';
import { readSurface } from '../../support/surface/readSurface';
import type { Schema } from '../../support/surface/schema';
import { readRecordedSurfaces, type Surface } from '../../support/surface/surface';

describe('the public surface', () => {
  let current: Surface;
  before(() => {
    current = readSurface(repositoryRoot);
  });

  for (const [release, surface] of readRecordedSurfaces()) {
    it(`keeps everything that release ${release} offered`, () => {
      assert.deepEqual(findBreakingChanges(surface, current), []);
    });
  }

  function findBreaksAfter(change: (surface: Surface) => unknown): string[] {
    const changed = structuredClone(current);
    change(changed);
    return findBreakingChanges(current, changed);
  }
  const optionsSchemaOf = (surface: Surface) => surface.definitions['RestoreStreamOptions']!;
  const resultSchemaOf = (surface: Surface) => surface.definitions['TestContextResult']!;
  const settingSchemaOf = (surface: Surface) => surface.inputs['setting jetstream.maxParallelTransfers']!;
  const taskSchemaOf = (surface: Surface) => surface.inputs['task jetstream']!;
  const orNull = (schema: Schema | undefined): Schema => ({ anyOf: [schema!, { type: 'null' }] });

  const breakingChanges: Record<string, (surface: Surface) => unknown> = {
    'command jetstream.cancel was removed': (s) => s.names.splice(s.names.indexOf('command jetstream.cancel'), 1),
    'chat tool jetstream_plan was removed': (s) => delete s.inputs['chat tool jetstream_plan'],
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
