import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { dismissResetConsumers } from '../../../src/engine';
import { readConsumerRecords } from '../../../src/engine/catalog/logs/consumerLog';
import { readHistory } from '../../../src/engine/catalog/logs/historyLog';
import { readRecordedSteps } from '../../../src/engine/catalog/logs/runbookLog';
import { incidentContext as context, readFixtures, storedFolderName } from '../../releases/fixtureRecord';
import { buildAccountConfig } from '../../releases/writeAccounts';
import { useTool } from '../../support/engine/useTool';
import { withNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { useLocation } from './fixtureCopy';

for (const { folder, record } of readFixtures()) {
  const { commit, lostServer, awaitedStream, accounts } = record;

  if (lostServer !== undefined) {
    describe(`the loss of a server that ${commit} assessed @quick`, () => {
      const { pathOf } = useLocation(folder, lostServer);

      it('keeps the position of its consumer until that is dismissed', async () => {
        const consumer = { stream: 'ORDERS', name: 'billing' };
        const [stored, ...others] = await readConsumerRecords(pathOf());
        const { server, set } = lostServer;
        const expected = { ...consumer, cluster: 'fixture', servers: [server], lastSeq: '5', nextSeq: '4', set };
        assert.deepEqual([stored, others], [{ ...expected, time: stored?.time }, []]);
        await dismissResetConsumers({ context, locations: [pathOf('..')] }, [consumer]);
        assert.deepEqual(await readConsumerRecords(pathOf()), []);
      });

      it('keeps the numbers of its steps', async () => {
        const now = mock.method(Date, 'now', () => lostServer.recordedAt);
        const steps = await readRecordedSteps(pathOf()).finally(() => now.mock.restore());
        assert.deepEqual(
          steps.map(({ kind, number }) => ({ kind, number })),
          lostServer.steps,
        );
      });
    });
  }

  if (awaitedStream !== undefined) {
    describe(`the failed restore that ${commit} recorded @quick`, () => {
      const { pathOf } = useLocation(folder, awaitedStream);

      it('marks its stream as awaited, which is no deletion', async () => {
        const { observations } = await readHistory(pathOf(), context);
        assert.deepEqual(
          observations.map(({ stream, isAwaited }) => [stream, isAwaited]),
          [['ORDERS', true]],
        );
      });
    });
  }

  for (const [stored, field] of [
    [record.loadedFiles, 'isLoaded'],
    [record.restoredSalvage, 'salvagedFrom'],
  ] as const) {
    if (stored === undefined) continue;
    describe(`the observation of ${commit} in ${stored.path} @quick`, () => {
      const { pathOf, readStatus } = useLocation(folder, stored);

      it(`closes the loss only with ${field}`, async () => {
        assert.equal((await readStatus()).status, 'ok');
        for (const name of readdirSync(pathOf('.catalog', 'history'))) {
          const file = pathOf('.catalog', 'history', name);
          writeFileSync(file, readFileSync(file, 'utf8').replace(`"${field}"`, '"unknown"'));
        }
        assert.equal((await readStatus()).status, 'reset');
      });
    });
  }

  if (accounts !== undefined) {
    describe(`the accounts that ${commit} recorded @quick`, () => {
      const tool = useTool();
      beforeEach(() => cpSync(join(folder, storedFolderName, accounts.path), tool.folder('main'), { recursive: true }));

      it('include one that is listed as skipped', async () => {
        const { out } = await tool.run(0, 'list', '--directory', 'main');
        assert.ok(out.includes(`${accounts.skipped}: Skipped, because it has never had a stream.`), out);
      });

      it('stop a repair into another account', async function () {
        // A repair ignores a set whose date is in the future.
        if (Date.now() < accounts.recordedAt) this.skip();
        await withNatsServer({ version: newestVersion, config: buildAccountConfig('STAGING') }, async ({ url }) => {
          const { log } = await tool.run(
            2,
            'repair',
            '--directory',
            'main',
            '--name',
            context,
            '--server',
            url,
            '--yes',
          );
          assert.match(log, new RegExp(`is of account ${accounts.owner}, but`));
        });
      });
    });
  }
}
