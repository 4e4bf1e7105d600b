import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigurationFiles } from '../../../../src/engine/backupSet/configuration/configurationFolder';
import { findOrphanedConfigurations } from '../../../../src/engine/backupSet/configuration/orphanedConfigurations';
import { readConfigurations } from '../../../../src/engine/backupSet/sources/readConfigurations';
import { EventLoopYielder } from '../../../../src/engine/util/async/eventLoopYielder';
import { useTempDir } from '../../../support/disk/tempDir';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';

describe('the files of 4,000 consumers of one stream @full', () => {
  const temp = useTempDir();
  const names = Array.from({ length: 4000 }, (_, index) => `Consumer_${index}`);
  const consumer = (name: string) => ({
    durable_name: name,
    deliver_policy: 'all',
    ack_policy: 'explicit',
    replay_policy: 'instant',
    metadata: { owner: name },
  });
  const generateFiles = (consumerNames = names) =>
    new ConfigurationFiles(['S']).generateFiles({ name: 'S' }, consumerNames.map(consumer));

  it('are generated without blocking the event loop', async () => {
    const generated = await assertNonBlocking('generating the files', async () => {
      const yielder = new EventLoopYielder();
      let count = 0;
      for (const { text } of generateFiles()) {
        count += text === '' ? 0 : 1;
        await yielder.yieldIfDue();
      }
      return count;
    });
    assert.equal(generated, names.length + 1);
  });

  it('are checked for deleted consumers without blocking the event loop', async () => {
    mkdirSync(temp('config'));
    for (const { name, text } of generateFiles()) writeFileSync(join(temp('config'), name), text);
    const half = names.length / 2;
    const live = { streams: new Set(['S']), consumers: new Map([['S', new Set(names.slice(0, half))]]) };
    const orphaned = await assertNonBlocking('looking', () => findOrphanedConfigurations(temp('config'), live));
    assert.equal(orphaned.length, half);
  });

  it('are read without blocking the event loop', async () => {
    mkdirSync(temp('config'));
    // These names are too long for a file name, so they are truncated and given a hash suffix.
    const longNames = names.map((name) => name.padStart(150, 'Long'));
    for (const { name, text } of generateFiles(longNames)) writeFileSync(join(temp('config'), name), text);
    const { configurations } = await assertNonBlocking('reading', () => readConfigurations(temp('config')));
    assert.equal(configurations.length, names.length + 1);
  });
});
