import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import { buildRelease, type Release } from '../../releases/buildRelease';
import { useSuiteTempDir, useTempDir } from '../../support/disk/tempDir';
import { setKeys, testKey, useKeys } from '../../support/encryption/testKeys';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../support/engine/engineRun';
import { backUpStream } from '../../support/engine/replaceRun';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions, repositoryRoot } from '../../support/servers/tools';
import { createSampleStreams } from '../../support/streams/sampleStreams';

/** The last release without encryption. */
const commit = 'fcc6d35';

describe(`release ${commit}`, () => {
  const buildFolder = useSuiteTempDir();
  const folder = useTempDir();
  let release: Release;
  let server: NatsServer | undefined;
  const backUp = () => backUpStream(server?.url ?? '', 'ORDERS', folder());
  useKeys([testKey], []);
  before(async function () {
    // A shallow clone lacks the commit.
    if (spawnSync('git', ['cat-file', '-e', commit], { cwd: repositoryRoot }).status !== 0) this.skip();
    release = await buildRelease(commit, buildFolder());
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await createSampleStreams(server.url);
  });
  after(() => server?.stop());

  it('verifies an unencrypted set of the current code', async () => {
    setKeys([], []);
    const request = { source: await backUp(), parallel: 1 };
    const { result } = await finishRun((ctx: OperationContext) => release.engine.verifyBackup!(request, ctx));
    assert.equal(result.whole, true);
  });

  it('rejects an encrypted set with advice to update', async () => {
    const source = await backUp();
    const { engine } = release;
    const advice = /has version 2, this extension knows 1\. Update the extension/;
    const verification = (ctx: OperationContext) => engine.verifyBackup!({ source, parallel: 1 }, ctx);
    const { whole, problems } = (await finishRun(verification)).result;
    assert.deepEqual([whole, problems[0]?.code], [false, 'notSupported']);
    assert.match(problems[0]?.message ?? '', advice);
    const request = restoreRequest(plainSettings(server?.url ?? ''), source, {});
    const plan = await finishRun((ctx: OperationContext) => engine.planRestore!(request, ctx));
    assert.deepEqual(
      plan.result.streams.map(({ action }) => action),
      ['refused'],
    );
    assert.match(plan.result.streams[0]?.warnings.map(textOfWarning).join() ?? '', advice);
  });

  it('neither prunes a chain nor restores an increment as a complete stream', async () => {
    setKeys([], []);
    const settings = plainSettings(server?.url ?? '');
    const backUpIncrementally = async () =>
      (await runBackup(backupRequest(settings, folder(), { streams: ['ORDERS'], incremental: true }))).result;
    await backUpIncrementally();
    const { directory = '', streams } = await backUpIncrementally();
    assert.ok(streams[0]?.increment);
    const newer = await backUp();
    const planPruning = release.engine.planPruning as unknown as (request: object) => Promise<Record<string, string>[]>;
    const planned = await planPruning({ folders: [folder()], rule: { keepLast: 1 } });
    assert.deepEqual(
      planned.map((set) => set['directory']),
      [newer],
    );
    for (const source of [directory, join(directory, 'data', 'ORDERS')]) {
      const request = restoreRequest(settings, source, { existing: 'skip' });
      const planning = finishRun((ctx: OperationContext) => release.engine.planRestore!(request, ctx));
      const actions = await planning.then(
        ({ result }) => result.streams.map(({ action }) => action),
        () => [],
      );
      assert.ok(
        actions.every((action) => action === 'refused'),
        actions.join(),
      );
    }
  });

  it('does not prune an encrypted set', async () => {
    await backUp();
    setKeys([], []);
    const older = await backUp();
    const newer = await backUp();
    const planPruning = release.engine.planPruning as unknown as (request: object) => Promise<Record<string, string>[]>;
    const planned = await planPruning({ folders: [folder()], rule: { keepLast: 1 } });
    const actions = planned.map(({ directory, action }) => [directory, action]);
    assert.deepEqual(actions, [
      [newer, 'keep'],
      [older, 'remove'],
    ]);
  });
});
