import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { BackupResult, StreamBackupResult, StreamRestoreResult } from '../../../../src/engine';
import { createEmptyStreamResult } from '../../../../src/engine/jobs/backup/backupStreams';
import { buildLossHeadline, summarizeBackup } from '../../../../src/extension/commands/backup/summarizeBackup';
import { summarizeRestore } from '../../../../src/extension/commands/restore/summarizeRestore';

const displayPath = (path: string) => path;
const createMany = <T>(count: number, create: (name: string) => T) =>
  Array.from({ length: count }, (_, id) => create(`S${id}`));
const cancelError = (name: string) => ({ code: 'cancelled', message: `The run of ${name} was canceled.` }) as const;
const connectionError = (name: string) => ({ code: 'connectionLost', message: `${name} lost its server.` }) as const;

describe('the notification after a backup', () => {
  const backedUpStream = (name: string): StreamBackupResult => ({
    ...createEmptyStreamResult(name),
    outcome: 'backedUp',
    messages: 1,
  });
  const createBackupResult = (streams: StreamBackupResult[]): BackupResult => ({
    directory: 'set',
    seconds: 2,
    streams,
  });
  const formatNotification = (streams: StreamBackupResult[]) =>
    summarizeBackup(createBackupResult(streams), displayPath).text;

  it('shows the statistics of a complete backup', () => {
    assert.equal(
      formatNotification(createMany(3, backedUpStream)),
      'Backed up and verified 3 streams: 3 messages, 0 B, in 2.0 s. Written to set.',
    );
    assert.ok(!summarizeBackup(createBackupResult(createMany(3, backedUpStream)), displayPath).needsAttention);
  });

  it('reports a cancellation first and counts the canceled streams', () => {
    const cancelled = createMany(7620, (name) => ({
      ...createEmptyStreamResult(name),
      outcome: 'cancelled' as const,
      error: cancelError(name),
    }));
    assert.equal(
      formatNotification([...createMany(2380, backedUpStream), ...cancelled]),
      'The backup was canceled. Backed up and verified 2,380 of 10,000 streams: 2,380 messages, 0 B, in 2.0 s. ' +
        'The backups of 7,620 streams were canceled. Written to set.',
    );
    const { headline } = summarizeBackup(createBackupResult([backedUpStream('A'), ...cancelled]), displayPath);
    assert.match(
      headline ?? '',
      /^The backups of 7,620 streams were canceled\. Backed up and verified 1 of 7,621 streams/,
    );
  });

  it('reports an incomplete backup first, and then the errors', () => {
    const failed = createMany(200, (name) => ({
      ...createEmptyStreamResult(name),
      outcome: 'failed' as const,
      error: connectionError(name),
    }));
    const text = formatNotification([...createMany(100, backedUpStream), ...failed]);
    assert.match(text, /^The backup is incomplete\. Backed up and verified 100 of 300 streams.* S0 lost its server\./);
  });

  it('shows a stream that cannot be restored, regardless of how many other notes there are', () => {
    const streamsWithNotes = createMany(200, (name) => ({ ...backedUpStream(name), missingConsumers: ['A'] }));
    assert.match(
      formatNotification([...streamsWithNotes, { ...backedUpStream('ODD'), notRestorable: 'ODD cannot be restored.' }]),
      /ODD cannot be/,
    );
  });

  it('warns if the stream listing may have omitted a stream', () => {
    const result = { ...createBackupResult(createMany(3, backedUpStream)), mayLackStreams: 'A stream may be missing.' };
    assert.ok(summarizeBackup(result, displayPath).needsAttention);
    assert.match(summarizeBackup(result, displayPath).text, /A stream may be missing\.$/);
  });

  describe('that has found a data loss', () => {
    const lostStream = { stream: 'S0', reason: 'it was emptied', directory: 'old', isVerified: true, messages: 5 };
    const formatHeadline = (fields: Partial<BackupResult>) => {
      const result = { ...createBackupResult(createMany(3, backedUpStream)), resets: [lostStream], ...fields };
      return buildLossHeadline(result, 'prod', result.resets);
    };

    it('does not count the lost streams as other problems', () => {
      assert.equal(
        formatHeadline({ resets: [lostStream, { ...lostStream, stream: 'GONE' }], missingStreams: ['GONE'] }),
        'The backup succeeded, but 2 streams lost data in prod: S0, GONE. The last good backups from before the loss have 10 messages.',
      );
    });

    it('counts the warnings that only the details show', () => {
      const streams = [{ ...backedUpStream('S0'), missingConsumers: ['A'] }];
      assert.equal(
        formatHeadline({ streams, missingStreams: ['GONE'] }),
        'The backup succeeded, but 1 stream lost data in prod: S0 (and 2 more problems). The last good backups from before the loss have 5 messages.',
      );
    });

    it('does not call an incomplete backup a success', () => {
      assert.match(
        formatHeadline({ mayLackStreams: 'A stream may be missing.' }),
        /^1 stream lost data.* is incomplete\.$/,
      );
    });

    it('reports a cancellation without counting the canceled streams', () => {
      const streams = [{ ...createEmptyStreamResult('S1'), outcome: 'cancelled' as const, error: cancelError('S1') }];
      assert.equal(formatHeadline({ streams }), '1 stream lost data in prod: S0. The backup was canceled.');
    });
  });
});

describe('the notification after a restore', () => {
  const stream = (name: string, overrides: Partial<StreamRestoreResult>) =>
    ({
      name,
      restoredAs: name,
      expected: { messages: 0, bytes: 0, firstSeq: '0', lastSeq: '0', consumers: 0 },
      differences: [],
      explained: [],
      leftBehind: 'nothing',
      ...overrides,
    }) as StreamRestoreResult;
  it('names every stream that was replaced without a safety backup', () => {
    const replaced = { now: 'replaced' as const, steps: [] };
    const streams = ['A', 'B'].map((name) => stream(name, { outcome: 'restored', compared: 'equal', replaced }));
    const { headline = '' } = summarizeRestore('prod', { streams, seconds: 1 }, displayPath);
    assert.match(headline, /The original streams A and B were deleted without a safety backup\.$/);
  });

  const restored = createMany(71, (name) => stream(name, { outcome: 'restored', compared: 'equal' }));
  const formatNotification = (streams: StreamRestoreResult[]) =>
    summarizeRestore('prod', { streams, seconds: 2 }, displayPath).text;

  it('states how many messages had expired, and does not claim that the stream matches', () => {
    const expired = { messages: 3, exact: true };
    assert.equal(
      formatNotification([stream('KV_leader', { outcome: 'restored', compared: 'equal', expired })]),
      'Restored KV_leader into prod: 0 messages in 2.0 s. KV_leader: 3 messages had expired. ' +
        'To keep them, restore the stream with a longer max_age, or with max_age 0.',
    );
  });

  it('reports a cancellation first and counts the streams that were not restored', () => {
    assert.equal(
      formatNotification([
        ...restored,
        ...createMany(229, (name) => stream(name, { outcome: 'cancelled', error: cancelError(name) })),
      ]),
      'The restore was canceled. Restored 71 of 300 streams into prod: 0 messages in 2.0 s. ' +
        'The restored state was read back and matches the backup. The restores of 229 streams were canceled.',
    );
  });

  it('names the folder of the safety backups once if several streams were replaced', () => {
    const replaced = (name: string) =>
      stream(name, {
        outcome: 'restored',
        compared: 'equal',
        replaced: { now: 'replaced', savedIn: join('safe', name), steps: [] },
      });
    assert.match(
      formatNotification(createMany(3, replaced)),
      /matches the backup\. The safety backups of 3 streams are in safe\.$/,
    );
  });

  it('reports the messages that a replace set aside, even next to a warning', () => {
    const replaced = { now: 'replaced' as const, savedIn: 'safe', steps: [], setAsideMessages: 7 };
    const streams = [stream('A', { outcome: 'restored', compared: 'equal', replaced, consumersInUse: ['worker'] })];
    const { headline = '' } = summarizeRestore('prod', { streams, seconds: 2 }, displayPath);
    assert.match(headline, /and set aside up to 7 messages\. Now restart the clients/);
  });

  it('asks for a restart of the clients next to a more severe problem', () => {
    const streams = [
      stream('A', { outcome: 'restored', compared: 'equal', consumersInUse: [], nextSteps: ['Fix it.'] }),
    ];
    const { headline = '' } = summarizeRestore('prod', { streams, seconds: 2 }, displayPath);
    assert.match(headline, /^Restored A.* s; now restart the clients\. Fix it\.$/);
  });

  it('gives figures for a stream in use only if it has fewer messages than the backup', () => {
    const format = (messages: string, because: string) => {
      const explained = Object.entries({ messages, bytes: '99', lastSeq: '26' }).map(([what, actual]) => ({
        kind: what === 'bytes' ? ('content' as const) : (what as 'messages' | 'lastSeq'),
        what,
        actual,
        expected: '20',
        because,
      }));
      return formatNotification([stream('A', { outcome: 'restored', compared: 'equal', explained })]);
    };
    assert.match(format('26', 'new messages have arrived'), /backup\. A is in use: new messages have arrived\.$/);
    assert.match(format('5', 'max_msgs is 5'), / s\. A has 5 of the 20 messages in the backup: max_msgs is 5\.$/);
  });

  it('names the unverified copy of a damaged stream that was replaced or kept', () => {
    const format = (now: 'replaced' | 'asItWas') =>
      formatNotification([stream('BAD', { replaced: { now, unverifiedCopy: 'copy', steps: [] } })]);
    assert.match(format('replaced'), /The damaged original stream BAD was deleted\. Its unverified copy is copy\./);
    assert.match(format('asItWas'), /BAD is unchanged\. Its unverified copy is copy\./);
  });

  it('shows problems that need user action, regardless of how many other streams failed', () => {
    const text = formatNotification([
      ...restored,
      ...createMany(200, (name) => stream(name, { outcome: 'failed', error: connectionError(name) })),
      stream('HALF', { outcome: 'failed', error: connectionError('HALF'), leftBehind: 'partial' }),
      stream('GONE', {
        outcome: 'failed',
        error: connectionError('A long cause. '.repeat(70)),
        replaced: { now: 'onlyInBackup', savedIn: 'safe', steps: [] },
      }),
    ]);
    assert.match(
      text,
      /^The restore is incomplete\..* GONE was deleted and could not be rolled back\. Restore it from safe\..* an incomplete copy of stream HALF/,
    );
  });
});
