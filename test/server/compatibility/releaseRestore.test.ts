import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { readFixtures, storedFolderName, type FixtureRecord, type StoredItem } from '../../releases/fixtureRecord';
import { memoryStream } from '../../releases/fixtureStreams';
import { readServerConfigurations, type ServerContents } from '../../releases/serverConfigurations';
import { useTempDir } from '../../support/disk/tempDir';
import { testKey, useKeys } from '../../support/encryption/testKeys';
import { finishRun, plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { useSpareThread } from '../../support/engine/useSpareThread';
import { withNatsServer } from '../../support/servers/natsServer';
import { findTestedPatchVersion, natsServerVersions } from '../../support/servers/tools';
import { readStream, withClient } from '../../support/streams/sampleStreams';
import { useFixtureCopy } from './fixtureCopy';
import { tierOfRelease } from './releaseTier';

for (const { folder, record } of readFixtures()) {
  const { commit, serverVersion, items, memorySet } = record;
  // Server versions to restore to: the fixture's version and newer. An older server may not support the archive format
  // or a configuration field.
  const targets = natsServerVersions.filter((each) => each.localeCompare(serverVersion, 'en', { numeric: true }) >= 0);

  for (const version of targets) {
    // Only some releases are @quick. The runner selects this file by that tag in its source.
    const isOwnVersion = version === findTestedPatchVersion(serverVersion);
    const tier = isOwnVersion && version !== natsServerVersions[0] ? tierOfRelease(commit) : '@full';
    describe(`files written by ${commit} from nats-server ${serverVersion}, on nats-server ${version} ${tier}`, () => {
      const pathInCopy = useFixtureCopy(folder);
      useKeys([], [testKey]);
      useSpareThread();

      for (const item of items.filter(({ streams }) => streams.length > 0)) {
        const { title, path, streams, configurations, contents = record } = item;
        it(`restore every message and consumer position: ${title}`, () =>
          withNatsServer({ version }, async ({ url }) => {
            const { result } = await runRestore(restoreRequest(plainSettings(url), pathInCopy(path), { parallel: 1 }));
            assert.deepEqual(
              result.streams.map(({ name, outcome, error, differences }) => [name, outcome, error, differences]).sort(),
              streams.map((name) => [name, 'restored', undefined, []]),
            );
            for (const name of streams) assert.deepEqual(await readStream(url, name), contents.streams[name]);
            const restored = configurations.filter((key) => streams.includes(streamOf(key)));
            await assertConfigurations(url, contents, restored);
          }));
      }

      if (memorySet !== undefined) {
        const temp = useTempDir();
        it('restore every message of a memory stream that was read through a consumer', () =>
          withNatsServer({ version }, async ({ url }) => {
            cpSync(join(folder, storedFolderName, memorySet.path), temp('set'), { recursive: true });
            const overrides = { config: { storage: 'file' } };
            await runRestore(restoreRequest(plainSettings(url), temp('set'), { overrides }));
            assert.deepEqual(await readStream(url, memoryStream), memorySet.stream);
          }));
      }

      for (const item of items) {
        // The restore of an item's messages already compares its configurations.
        it(`restore the configuration: ${item.title}${item.streams.length > 0 ? ' @full' : ''}`, () =>
          withNatsServer({ version }, async ({ url }) => {
            if (item.kind === 'undo') await createChangedConfigurations(url, record, item);
            const settings = plainSettings(url);
            const request = { settings, source: pathInCopy(item.path), updateStreams: true };
            const { result: plan } = await finishRun((ctx) => planConfiguration(request, ctx));
            const applyRequest = { settings, confirmed: [], undoFolder: pathInCopy('newUndo') };
            const { problems, failed, applied } = (
              await finishRun((ctx) => applyConfiguration(applyRequest, plan, ctx))
            ).result;
            assert.deepEqual([problems, failed], [[], []]);
            assert.deepEqual(
              applied.map(({ action }) => action),
              item.configurations.map(() => (item.kind === 'undo' ? 'update' : 'create')),
            );
            await assertConfigurations(url, item.contents ?? record, item.configurations);
          }));
      }
    });
  }
}

function streamOf(key: string): string {
  return key.split('/')[0] ?? key;
}

/** Creates the streams and consumers of an undo folder, each with the description that the release's apply wrote. */
async function createChangedConfigurations(url: string, record: FixtureRecord, item: StoredItem): Promise<void> {
  const configOf = (key: string): object => ({
    ...record.configurations[key],
    ...(item.configurations.includes(key) && {
      description: `Edited: ${String(record.configurations[key]?.['description'])}`,
    }),
  });
  await withClient(url, async (_, jsm) => {
    for (const stream of new Set(item.configurations.map(streamOf))) await jsm.streams.add(configOf(stream));
    for (const key of item.configurations.filter((each) => each.includes('/'))) {
      await jsm.consumers.add(streamOf(key), configOf(key));
    }
  });
}

/** Asserts that the server has every recorded field. A newer server may return additional fields. */
async function assertConfigurations(url: string, recorded: ServerContents, keys: string[]): Promise<void> {
  const live = await readServerConfigurations(url);
  for (const key of keys)
    assert.deepEqual({ [key]: live[key] }, { [key]: { ...live[key], ...recorded.configurations[key] } });
}
