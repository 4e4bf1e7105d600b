import assert from 'node:assert/strict';
import { repositoryRoot } from '../../support/servers/tools';
import { findBreaks } from '../../support/surface/findBreaks';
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
      assert.deepEqual(findBreaks(surface, current), []);
    });
  }

  function findBreaksAfter(change: (surface: Surface) => unknown): string[] {
    const changed = structuredClone(current);
    change(changed);
    return findBreaks(current, changed);
  }
  const options = (surface: Surface) => surface.definitions['RestoreStreamOptions']!;
  const result = (surface: Surface) => surface.definitions['TestContextResult']!;
  const setting = (surface: Surface) => surface.inputs['setting jetstream.maxParallelTransfers']!;
  const task = (surface: Surface) => surface.inputs['task jetstream']!;
  const orNull = (schema: Schema | undefined): Schema => ({ anyOf: [schema!, { type: 'null' }] });

  const breakingChanges: Record<string, (surface: Surface) => unknown> = {
    'command jetstream.cancel was removed': (s) => s.names.splice(s.names.indexOf('command jetstream.cancel'), 1),
    'chat tool jetstream_plan was removed': (s) => delete s.inputs['chat tool jetstream_plan'],
    'options restoreStream.cluster was removed': (s) => delete options(s).properties!['cluster'],
    'options restoreStream.cluster is now required': (s) => options(s).required!.push('cluster'),
    'options restoreStream.tags is no longer array': (s) => (options(s).properties!['tags'] = { type: 'string' }),
    'options restoreStream.cluster is now limited to ["a"]': (s) => (options(s).properties!['cluster']!.enum = ['a']),
    'result testContext.serverName was removed': (s) => delete result(s).properties!['serverName'],
    'result testContext.serverName is now optional': (s) => result(s).required!.shift(),
    'result testContext.serverName can now be null': (s) =>
      (result(s).properties!['serverName'] = orNull(result(s).properties!['serverName'])),
    'setting jetstream.maxParallelTransfers has another default': (s) => (setting(s).default = 3),
    'setting jetstream.maxParallelTransfers has another scope': (s) => (setting(s).scope = 'machine'),
    'task jetstream.streams allows fewer items': (s) => (task(s).properties!['streams']!.maxItems = 1),
    'task jetstream.context has another pattern': (s) => (task(s).properties!['context']!.pattern = '^a'),
    'setting jetstream.maxParallelTransfers has a lower maximum': (s) => (setting(s).maximum = 4),
    'task jetstream.action lost the value "backup"': (s) => task(s).properties!['action']!.enum!.shift(),
    'task jetstream.streams[] is no longer string': (s) => (task(s).properties!['streams']!.items = { type: 'object' }),
  };
  for (const [expected, change] of Object.entries(breakingChanges)) {
    it(`detects that ${expected}`, () => assert.deepEqual(findBreaksAfter(change), [expected]));
  }

  it('allows additions', () => {
    const breaks = findBreaksAfter((surface) => {
      surface.names.push('command jetstream.added');
      options(surface).properties!['added'] = { type: 'string' };
      options(surface).properties!['cluster'] = orNull(options(surface).properties!['cluster']);
      result(surface).properties!['added'] = { type: 'string' };
      result(surface).required!.push('added');
      surface.definitions[surface.definitions['BackupError']!.properties!['code']!.$ref!]!.enum!.push('added');
      task(surface).properties!['action']!.enum!.push('added');
      setting(surface).maximum = 1000;
    });
    assert.deepEqual(breaks, []);
  });
});
