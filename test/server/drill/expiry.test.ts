import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { MessageRecord } from '../../../src/engine/archive/messages/messageSource';
import { writeArchiveV1 } from '../../../src/engine/archive/write/writeArchiveV1';
import { writeArchiveV2 } from '../../../src/engine/archive/write/writeArchiveV2';
import { writeBackupJson } from '../../../src/engine/backupSet/read/backupJson';
import type { JsonObject } from '../../../src/engine/model';
import { minorVersionOf } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { runDrill, streamOf } from '../../support/engine/drillRun';
import { hasArchiveV2, natsServerVersions } from '../../support/servers/tools';

const hourNs = 3600e9;

for (const version of natsServerVersions) {
  describe(`a drill of an old backup on nats-server ${version}`, () => {
    const folder = useTempDir();
    const isV2 = hasArchiveV2(version);

    /** Writes a backup whose messages have the given ages and header lines, and drills it. */
    async function drillMessages(settings: JsonObject, stored: [hoursOld: number, ...headers: string[]][]) {
      const now = BigInt(Date.now()) * 1_000_000n;
      const records = stored.map(([hoursOld, ...lines], index) =>
        MessageRecord.from({
          seq: BigInt(index + 1),
          nanoseconds: now - BigInt(hoursOld * hourNs),
          subject: Buffer.from(`old.${index}`),
          body: Buffer.from('body'),
          headers: Buffer.from(lines.length === 0 ? '' : ['NATS/1.0', ...lines, '', ''].join('\r\n')),
        }),
      );
      const config = { name: 'OLD', subjects: ['old.*'], storage: 'file' as const, retention: 'limits', ...settings };
      const content = { config, messages: () => Readable.from([records]), last: records.at(-1)!, consumers: [] };
      const chunks: Buffer[] = [];
      const state = await (isV2 ? writeArchiveV2 : writeArchiveV1)(content, (bytes) => chunks.push(Buffer.from(bytes)));
      mkdirSync(folder('OLD'));
      writeFileSync(folder('OLD', isV2 ? 'stream.arc.s2' : 'stream.tar.s2'), Buffer.concat(chunks));
      writeBackupJson(folder('OLD'), { config, state });
      const result = streamOf(await runDrill(folder('OLD'), version), 'OLD');
      assert.equal(result.outcome, 'passed', JSON.stringify(result));
      return result;
    }

    it('compares the messages that exceed max_age, and reports that a real restore would lose them', async () => {
      const { comparedMessages, wouldExpire } = await drillMessages({ max_age: 2 * hourNs }, [[5], [3], [1]]);
      assert.deepEqual([comparedMessages, wouldExpire], [3, { byMaxAge: 2, byTtl: 0 }]);
    });

    it('passes if every message exceeds max_age', async () => {
      const { comparedMessages, wouldExpire } = await drillMessages({ max_age: hourNs }, [[5], [3]]);
      assert.deepEqual([comparedMessages, wouldExpire], [2, { byMaxAge: 2, byTtl: 0 }]);
    });

    if (minorVersionOf(version) < 12) return;

    it('expects that only a V2 restore drops the messages whose TTL has passed', async () => {
      const settings = {
        allow_msg_ttl: true,
        subject_delete_marker_ttl: 1e9,
        allow_rollup_hdrs: true,
        max_age: 4 * hourNs,
      };
      const { comparedMessages, wouldExpire } = await drillMessages(settings, [
        [6, 'Nats-TTL: never'],
        [5],
        [3, 'Nats-TTL: 1h'],
        [2, 'Nats-TTL: 24h'],
        [1, 'Nats-TTL: 60'],
      ]);
      assert.deepEqual([comparedMessages, wouldExpire], [isV2 ? 3 : 5, { byMaxAge: 1, byTtl: 2 }]);
    });

    it('does not fire an overdue message schedule', async () => {
      const { comparedMessages, actual } = await drillMessages({ allow_msg_schedules: true, allow_rollup_hdrs: true }, [
        [2, 'Nats-Schedule: @at 2020-01-01T00:00:00Z', 'Nats-Schedule-Target: old.target'],
      ]);
      assert.deepEqual([comparedMessages, actual?.lastSeq], [1, '1']);
    });
  });
}
