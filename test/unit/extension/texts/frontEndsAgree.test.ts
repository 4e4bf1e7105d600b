import assert from 'node:assert/strict';
import { printOutcome } from '../../../../src/cli/output';
import {
  assessBackup,
  assessPrune,
  assessResolution,
  assessRestore,
  assessRisks,
  assessVerification,
  isBackupError,
  type BackupResult,
  type PrunedSet,
  type RecoveryReport,
  type ResolutionPlan,
  type RunReport,
  type StreamBackupResult,
  type StreamRestoreResult,
  type VerifiedArchive,
  type VerifyResult,
} from '../../../../src/engine';
import { describePrunePlan } from '../../../../src/engine/jobs/sets/prune/assessPrune';
import type { ResolutionResult } from '../../../../src/engine/jobs/recovery/interrupted/resolveOperation';
import { createEmptyStreamResult } from '../../../../src/engine/jobs/backup/backupStreams';
import { assessStream } from '../../../../src/engine/jobs/recovery/risks/assessStreams';
import type { SeenStream } from '../../../../src/engine/results/recoveryResults';
import type { RemovedFrom } from '../../../../src/engine/results/runResults';
import { presentRecovery, presentVerification } from '../../../../src/extension/agents/formatToolResult';
import { summarizeBackup } from '../../../../src/extension/commands/backup/summarizeBackup';
import { summarizeVerification } from '../../../../src/extension/commands/verify/summarizeVerification';
import { summarizeResolutions } from '../../../../src/extension/commands/interrupted/summarizeResolutions';
import { summarizeMap } from '../../../../src/extension/commands/recovery/map/buildMapView';
import { summarizeRestore } from '../../../../src/extension/commands/restore/summarizeRestore';
import { summarizePrune } from '../../../../src/extension/commands/sets/summarizePrune';
import { createRecoveryBadge } from '../../../../src/extension/views/recovery/recoveryBadge';
import { createStream, createTopology, sampleBackup } from '../../jobs/recovery/pictures';

const asIs = (path: string) => path;

/** Returns what the command-line tool prints with `--json`. A task prints the same report and has the same exit code. */
function printAsTool(report: RunReport) {
  const write = process.stdout.write.bind(process.stdout);
  let printed = '';
  process.stdout.write = (text) => Boolean((printed += String(text)));
  try {
    void printOutcome({ ...report, result: {} }, true);
  } finally {
    process.stdout.write = write;
  }
  const output = JSON.parse(printed) as RunReport & { exitCode: number };
  assert.deepEqual(Object.keys(output), [
    'exitCode',
    'status',
    'details',
    'summary',
    'result',
    ...(report.steps ? ['steps'] : []),
  ]);
  return { ...output, text: [...output.details, output.summary].join('\n') };
}

describe('the front ends, given the same backup,', () => {
  const saved = (name: string, fields: Partial<StreamBackupResult> = {}): StreamBackupResult => ({
    ...createEmptyStreamResult(name),
    outcome: 'backedUp',
    ...fields,
  });
  const backup = (fields: Partial<StreamBackupResult>, others: Partial<BackupResult> = {}): BackupResult => ({
    directory: 'set',
    seconds: 1,
    streams: [saved('A'), saved('B', fields)],
    ...others,
  });
  const reset = { stream: 'B', reason: 'it is empty', directory: 'old', isVerified: true, messages: 5 };
  const error = { code: 'timeout', message: 'No reply came.' } as const;
  const notCompared = { compared: 'notCompared', notComparedBecause: 'No reply came.' } as const;
  const accounts = [{ context: 'shop', directory: 'set', mayLackStreams: 'A stream may be missing.' }];
  const cases: [title: string, result: BackupResult, exitCode: number, complete: number, problem?: RegExp][] = [
    ['that is complete', backup({}), 0, 2],
    ['with a stream that was not compared', backup(notCompared), 3, 1, /B was .* not compared/],
    ['with a stream that cannot be restored', backup({ notRestorable: 'B is odd.' }), 3, 1, /B is odd/],
    ['with a partial stream', backup({ error }), 3, 1, /No reply came/],
    ['with a failed stream', backup({ outcome: 'failed', error }), 3, 1, /No reply came/],
    ['with consumers at their ack floor', backup({ rolledBackConsumers: ['C'] }), 0, 2],
    ['with consumers outside the archive', backup({ missingConsumers: ['C'] }), 0, 2, /not in the archive: C/],
    ['that found a reset', backup({}, { resets: [reset] }), 0, 2, /B lost data/],
    ['of an account that may lack a stream', { accounts, seconds: 1, streams: backup({}).streams }, 3, 2, /may be/],
  ];

  for (const [title, result, exitCode, complete, problem] of cases) {
    it(`agree about one ${title}`, () => {
      const tool = printAsTool(assessBackup(result));
      const notification = summarizeBackup(result, asIs);
      assert.deepEqual([tool.exitCode, notification.needsAttention], [exitCode, problem !== undefined]);
      for (const { text } of [tool, notification]) {
        assert.equal(/The backup is incomplete/.test(text), exitCode === 3, text);
        assert.equal(/Backed up (?:and verified )?(\d+)/.exec(text)?.[1], String(complete), text);
        if (problem !== undefined) assert.match(text, problem);
      }
    });
  }
});

describe('the front ends, given the same restore,', () => {
  const expected = { messages: 1, bytes: 1, firstSeq: '1', lastSeq: '1', consumers: 0 };
  const restored = (name: string, fields: Partial<StreamRestoreResult> = {}): StreamRestoreResult => ({
    name,
    restoredAs: name,
    outcome: 'restored',
    expected,
    compared: 'equal',
    differences: [],
    explained: [],
    leftBehind: 'nothing',
    ...fields,
  });
  const failure = { outcome: 'failed', error: { code: 'timeout', message: 'No reply came.' } } as const;
  const differences = [{ kind: 'messages' as const, what: 'messages', expected: '1', actual: '0' }];
  const replaced = { now: 'onlyInBackup' as const, savedIn: 'safe', steps: [] };
  const cases: [title: string, fields: Partial<StreamRestoreResult>, exitCode: number, problem?: RegExp][] = [
    ['that matches', {}, 0],
    ['that differs', { compared: 'differs', differences }, 3, /B: messages is 0 instead of 1/],
    ['that was not compared', { compared: 'notCompared' }, 3, /B was not compared/],
    ['with a failed stream', failure, 3, /No reply came/],
    ['that could not be rolled back', { ...failure, replaced }, 3, /Restore it from safe/],
    ['with a next step', { nextSteps: ['Restart the server.'] }, 0, /Restart the server/],
  ];

  for (const [title, fields, exitCode, problem] of cases) {
    it(`agree about one ${title}`, () => {
      const result = { streams: [restored('A'), restored('B', fields)], seconds: 1 };
      const tool = printAsTool(assessRestore('shop', result));
      const notification = summarizeRestore('shop', result, asIs);
      assert.deepEqual([tool.exitCode, notification.needsAttention], [exitCode, problem !== undefined]);
      for (const { text } of [tool, notification]) {
        assert.equal(/is incomplete|not confirmed to match/.test(text), exitCode === 3, text);
        if (problem !== undefined) assert.match(text, problem);
      }
    });
  }

  it('name a failed stream once in the lines of the tool', () => {
    const streams = [
      restored('A', { outcome: 'failed', error: { code: 'streamExists', message: 'Stream A already exists.' } }),
      restored('B', { outcome: 'failed', error: { code: 'keyRequired', message: 'No private key matches.' } }),
    ];
    const { details } = printAsTool(assessRestore('shop', { streams, seconds: 1 }));
    assert.deepEqual(details, ['Stream A already exists.', 'B: No private key matches.']);
  });
});

describe('the front ends, given the same verification,', () => {
  const archive = { stream: 'A', path: 'A', messages: 1, bytes: 1, firstSeq: '1', lastSeq: '1', consumers: 0 };
  const verified = (fields: Partial<VerifyResult>, archiveFields: Partial<VerifiedArchive> = {}): VerifyResult => ({
    whole: true,
    source: 'set',
    archives: [{ ...archive, problems: [], ...archiveFields }],
    problems: [],
    notBackedUp: [],
    ...fields,
  });
  const failing = (code: 'archiveDamaged' | 'keyRequired') =>
    verified({ whole: false }, { problems: [{ file: 'A', code, message: 'Why.' }] });
  const cases: [title: string, result: VerifyResult, status: string, shownAs: string, text: RegExp][] = [
    ['of an intact backup', verified({}), 'ok', 'information', /is intact/],
    ['of a backup that lacks a stream', verified({ notBackedUp: ['B'] }), 'incomplete', 'warning', /B: .* not backed/],
    ['of a backup with a gap', verified({ gaps: ['A lacks 5.'] }), 'incomplete', 'warning', /A lacks 5/],
    ['without a private key', verified({}, { notDecrypted: true }), 'ok', 'warning', /messages were not verified/],
    ['that found damage', failing('archiveDamaged'), 'damaged', 'error', /A: Why/],
    ['that could not finish', failing('keyRequired'), 'failed', 'error', /could not (finish|be verified)/],
  ];

  for (const [title, result, status, shownAs, text] of cases) {
    it(`agree about one ${title}`, () => {
      const tool = printAsTool(assessVerification(result));
      const summary = summarizeVerification(result, 'The set');
      const level = isBackupError(summary) ? 'error' : summary?.needsAttention ? 'warning' : 'information';
      assert.deepEqual([tool.status, presentVerification(result).status, level], [status, status, shownAs]);
      assert.match(tool.text, text);
      assert.match((isBackupError(summary) ? summary.message : summary?.text) ?? '', text);
    });
  }
});

describe('the front ends, given the same prune,', () => {
  const set = (directory: string, fields: Partial<PrunedSet>): PrunedSet => ({
    directory,
    context: 'shop',
    started: '2025-01-01T00:00:00Z',
    bytes: 1,
    condition: 'good',
    action: 'remove',
    why: 'A reason.',
    ...fields,
  });

  it("distinguish a set from its copy and mark damage in the tool's plan", () => {
    assert.deepEqual(describePrunePlan([set('/shop/A', {}), set('/shop/old/A', { condition: 'damaged' })]), [
      'delete  A                      1 B  A reason.',
      'delete  old/A (damaged)        1 B  A reason.',
    ]);
  });

  const error = { code: 'storageDenied', message: 'Access was denied.' } as const;
  const cases: [title: string, fields: Partial<PrunedSet>, exitCode: number, deleted: number, problem?: RegExp][] = [
    ['that deleted every approved set', { outcome: 'trashed' }, 0, 2],
    ['that could not delete a set', { outcome: 'failed', error }, 3, 1, /Access was denied/],
    ['that kept an approved set', { action: 'keep' }, 0, 1, /Kept B after checking the newer backups\. A reason/],
    ['that held back an approved set', { action: 'keep', isHeldBack: true }, 0, 1, /Kept B\. A reason/],
    ['that was canceled', {}, 130, 1, /The prune was canceled/],
  ];

  for (const [title, fields, exitCode, deleted, problem] of cases) {
    it(`agree about one ${title}`, () => {
      const held = set('C', { action: 'keep', isHeldBack: true });
      const result = { sets: [set('A', { outcome: 'deleted' }), set('B', fields), held] };
      const tool = printAsTool(assessPrune(result, new Set(['A', 'B'])));
      const notification = summarizePrune(result, ['A', 'B']) ?? assert.fail('There is no notification.');
      assert.deepEqual([tool.exitCode, notification.needsAttention], [exitCode, problem !== undefined]);
      for (const { text } of [tool, notification]) {
        assert.equal(/Deleted (\d+)/.exec(text)?.[1], String(deleted), text);
        if (problem !== undefined) assert.match(text, problem);
      }
    });
  }

  it('show no notification if the user declined to delete the sets permanently', () => {
    const declined = set('A', { outcome: 'failed', error: { code: 'confirmationRequired', message: 'No trash.' } });
    assert.equal(summarizePrune({ sets: [declined] }, ['A']), undefined);
  });
});

describe('the front ends, given the same resolution of an interrupted operation,', () => {
  const plan = { operation: { context: 'shop', stream: 'A' } } as ResolutionPlan;
  const deletion = (fields: Partial<RemovedFrom>): ResolutionResult => ({
    isResolved: fields.error === undefined,
    removal: { streams: [{ name: 'A', outcome: 'removed', ...fields }], seconds: 1 },
  });
  const error = { code: 'timeout', message: 'No reply came.' } as const;
  const cases: [title: string, result: ResolutionResult, exitCode: number, problem?: RegExp][] = [
    ['that only removed the record', { isResolved: true }, 0],
    ['that deleted the stream', deletion({}), 0],
    ['that may have lost a message', deletion({ warnings: ['A message may be lost.'] }), 0, /may be lost/],
    ['that could not delete the stream', deletion({ outcome: 'failed', error }), 3, /No reply came/],
  ];

  for (const [title, result, exitCode, problem] of cases) {
    it(`agree about one ${title}`, () => {
      const tool = printAsTool(assessResolution('shop', result));
      const notification = summarizeResolutions(
        'shop',
        [plan],
        { results: [{ ...result, stream: 'A' }], seconds: 1, resolution: 'finish' },
        asIs,
      );
      assert.deepEqual([tool.exitCode, notification.needsAttention], [exitCode, problem !== undefined]);
      if (problem !== undefined) for (const { text } of [tool, notification]) assert.match(text, problem);
    });
  }
});

describe('the front ends, given the same recovery report,', () => {
  const topology = createTopology('a b c');
  const reportOf = (stream: SeenStream, fields: Partial<RecoveryReport> = {}): RecoveryReport => ({
    ...topology,
    streams: [assessStream(stream, topology, new Map())],
    ...fields,
  });
  const healthy = createStream('a b c', { lastVerifiedBackup: sampleBackup });
  const withVerdict = (verdict: 'healsByItself' | 'waitsForPeerRemoval') =>
    reportOf(healthy, { streams: reportOf(healthy).streams.map((stream) => ({ ...stream, verdict })) });
  const onlyInBackups = (fields: object) => [{ name: 'GONE', lastVerifiedBackup: { ...sampleBackup, ...fields } }];
  const reset = { reason: 'it is missing', count: 1 };
  const cases: [title: string, report: RecoveryReport, atRisk: number, needingAction: number][] = [
    ['a healthy stream', reportOf(healthy), 0, 0],
    ['a stream with a single copy', reportOf(createStream('a')), 1, 0],
    ['a recovering stream', withVerdict('healsByItself'), 1, 0],
    ['a stream that waits for an action', withVerdict('waitsForPeerRemoval'), 1, 1],
    ['a deleted stream', reportOf(healthy, { onlyInBackups: onlyInBackups({}) }), 0, 0],
    ['a lost stream', reportOf(healthy, { onlyInBackups: onlyInBackups({ reset }) }), 1, 1],
  ];

  for (const [title, report, atRisk, needingAction] of cases) {
    it(`agree about ${title}`, () => {
      const shown = { context: 'test', report, supposed: [] };
      const tool = printAsTool(assessRisks(report));
      const chat = presentRecovery(report, false);
      const onMap = Number(
        /^(\d+) (of .* at risk|streams? lost data$)/.exec(summarizeMap(shown).headline.text)?.[1] ?? 0,
      );
      assert.deepEqual([tool.details.length, chat.atRisk, onMap], [atRisk, atRisk, atRisk]);
      assert.equal(createRecoveryBadge(shown, new Map())?.value ?? 0, needingAction);
      assert.deepEqual([tool.exitCode, chat.status], needingAction > 0 ? [8, 'degraded'] : [0, 'ok']);
    });
  }
});
