import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import type { BackupRequest } from '../../../../src/engine/jobs/backup/backupRequest';
import { assessBackup } from '../../../../src/engine/jobs/backup/assessBackup';
import { assessVerification } from '../../../../src/engine/jobs/sets/verify/assessVerification';
import type { OperationContext } from '../../../../src/engine/jobs/run/operationContext';
import { verifyBackup } from '../../../../src/engine/jobs/sets/verify/verify';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions, newestV1Version, newestVersion } from '../../../support/servers/tools';
import { messagesPerBlock, withDamagedStream } from '../../../support/streams/damagedStream';
import { withClient } from '../../../support/streams/sampleStreams';

const bothCauses = /purge or deletion, or .*damaged.*server's log/;

describe('a backup of a stream with a damaged record', () => {
  const folder = useTempDir();

  async function backUp(url: string, options: Partial<BackupRequest> = {}) {
    const { result } = await runBackup(backupRequest(plainSettings(url), folder(), options));
    const { status, details } = assessBackup(result);
    return { status, text: details.join(' '), messages: result.streams[0]?.messages, source: result.directory ?? '' };
  }

  for (const version of natsServerVersions) {
    const tier = version === newestV1Version ? ' @quick' : '';
    it(`reports the damage with checkMessages and leaves every message on ${version}${tier}`, async () => {
      await withDamagedStream({ version, messages: 1000 }, async ({ url, damage, countRecords }) => {
        await damage(500, 'body');
        const { status, text } = await backUp(url, { checkMessages: true });
        assert.deepEqual([status, countRecords(), await countMessages(url)], ['failed', 1000, 1000]);
        assert.match(text, /files on the server may be damaged/);
      });
    });
  }

  for (const [block, messages, lost] of [
    ['an earlier', 10_000, '6,388'],
    ['the last', 3000, '1,000'],
  ] as const) {
    it(`is incomplete if the snapshot makes ${newestVersion} truncate ${block} block`, async () => {
      await withDamagedStream({ version: newestVersion, messages }, async ({ url, damage, countRecords }) => {
        await damage(2001, 'length');
        const backup = await backUp(url);
        assert.deepEqual([backup.status, countRecords()], ['incomplete', 2000]);
        assert.match(backup.text, new RegExp(`${lost} messages`));
        assert.match(backup.text, bothCauses);
        assert.equal(backup.messages, await countMessages(url));
        assert.equal((await backUp(url)).status, 'ok');
      });
    });
  }

  for (const version of natsServerVersions) {
    it(`is incomplete if reading an increment makes ${version} truncate a block`, async () => {
      await withDamagedStream({ version, messages: 8000 }, async ({ url, damage, publish, countRecords }) => {
        await backUp(url, { incremental: true });
        await publish(1000);
        await damage(8101, 'length');
        const { status, text } = await backUp(url, { incremental: true });
        assert.deepEqual([status, countRecords()], ['incomplete', 8100], text);
        assert.match(text, bothCauses);
      });
    });
  }

  for (const config of [{ allow_rollup_hdrs: true }, { retention: RetentionPolicy.Workqueue }]) {
    it(`warns if ${newestVersion} truncates a block of a stream with ${JSON.stringify(config)}`, async () => {
      await withDamagedStream({ version: newestVersion, messages: 10_000, config }, async ({ url, damage }) => {
        await damage(2001, 'length');
        const { status, text } = await backUp(url);
        assert.equal(status, 'ok');
        assert.match(text, bothCauses);
      });
    });
  }

  it(`saves the remaining messages after ${newestV1Version} has truncated an earlier block`, async () => {
    // Without a duplicate window, a server loads no block at startup, and so trusts its outdated index.
    const options = { version: newestV1Version, messages: 10_000, config: { duplicate_window: 100_000_000 } };
    const remaining = 2000 + 10_000 - messagesPerBlock;
    await withDamagedStream(options, async ({ url, damage, restart }) => {
      await damage(2001, 'length');
      await withClient(url, (_, jsm) => jsm.streams.getMessage('S', { seq: 1 }));
      const beforeRestart = await backUp(url);
      await restart();
      assert.equal(await countMessages(url), 10_000);
      for (const { status, text, messages } of [beforeRestart, await backUp(url)]) {
        assert.deepEqual([status, messages], ['incomplete', remaining], text);
        assert.match(text, /missing 6,388 messages with sequences from 2001 to 8388.*damaged.*server's log/);
      }

      const { source } = beforeRestart;
      const verification = (ctx: OperationContext) => verifyBackup({ source, parallel: 1 }, ctx);
      assert.equal(assessVerification((await finishRun(verification)).result).status, 'incomplete');
      for (const version of [newestV1Version, newestVersion]) {
        await withNatsServer({ version }, async (target) => {
          const { plan, result } = await runRestore(restoreRequest(plainSettings(target.url), source));
          assert.match(plan.streams[0]?.warnings.map(textOfWarning).join(' ') ?? '', /missing 6,388 messages/);
          assert.deepEqual([result.streams[0]?.error, await countMessages(target.url)], [undefined, remaining]);
        });
      }
    });
  });
});

async function countMessages(url: string): Promise<number> {
  return await withClient(url, async (_, jsm) => (await jsm.streams.info('S')).state.messages);
}
