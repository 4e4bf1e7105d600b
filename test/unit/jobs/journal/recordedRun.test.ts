import assert from 'node:assert/strict';
import { appendFileSync, readdirSync } from 'node:fs';
import { closeOperation, findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { RecordedOperation } from '../../../../src/engine/jobs/journal/recordedOperation';
import { markInEarlierRuns, RecordedRun } from '../../../../src/engine/jobs/journal/recordedRun';
import { findUnreachedStreams } from '../../../../src/engine/jobs/recovery/interrupted/findUnreachedStreams';
import { warnOfFinishedStreams } from '../../../../src/engine/jobs/recovery/interrupted/warnOfFinishedStreams';
import { listFinishingSteps, outlineRestore } from '../../../../src/engine/jobs/restore/restoreOutline';
import { listRunSteps } from '../../../../src/engine/jobs/restore/plan/listRunSteps';
import type { PlannedStream, RestorePlan, RestoreRequest } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { StreamInfo } from '../../../../src/engine/model';
import { useTempDir } from '../../../support/disk/tempDir';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';

const options = { nextSequence: 'auto' };
const step = { kind: 'restore' as const, source: '/set', existing: 'replace' as const, options };

describe('the file of a run with several streams', () => {
  const temp = useTempDir();
  let run: RecordedRun;
  beforeEach(async () => {
    run = (await RecordedRun.begin(temp(), 'prod', [{ ...step, streams: ['D', 'C', 'B', 'A'] }]))!;
  });
  afterEach(() => run.end());

  const record = (stream: string) =>
    RecordedOperation.begin(temp(), {
      kind: 'replace',
      context: 'prod',
      stream,
      server: { addresses: [], apiPrefix: '$JS.API', serverId: 'ID', created: new Map() },
      replacement: { source: '/set', stream, overrides: {} },
      run: run.id,
    });
  const interrupt = async (stream: string) => await (await record(stream)).interrupt();
  const listInterrupted = async () => (await findOperations(temp())).operations.filter(({ isRunning }) => !isRunning);
  const findUnreached = async () => await findUnreachedStreams(temp(), await listInterrupted());

  it('offers only the streams that have neither a mark nor a record', async () => {
    await run.mark(['A']);
    await interrupt('B');
    assert.deepEqual(await findUnreached(), {
      streams: ['C', 'D'],
      text: 'The interrupted restore had not reached 2 streams: C and D.',
      steps: [{ ...step, streams: ['D', 'C'], goal: 'restore the remaining streams' }],
    });
  });

  it('does not offer a stream that a later run of its context has changed', async () => {
    await interrupt('A');
    await markInEarlierRuns(temp(), 'prod', ['B']);
    await markInEarlierRuns(temp(), 'staging', ['C']);
    assert.deepEqual((await findUnreached())?.streams, ['C', 'D']);
  });

  it('offers a stream again that has been rolled back', async () => {
    await interrupt('A');
    await run.mark(['B', 'C']);
    await run.unmark('B');
    assert.deepEqual((await findUnreached())?.streams, ['B', 'D']);
  });

  it('names the finished streams that a rollback does not reach', async () => {
    await interrupt('A');
    await run.mark(['A', 'B']);
    assert.deepEqual(await warnOfFinishedStreams(temp(), await listInterrupted()), [
      'The interrupted run had also changed 1 stream, which this rollback does not undo: B.',
    ]);
  });

  it('offers nothing while another of its operations is running', async () => {
    await interrupt('A');
    const running = await record('B');
    assert.equal(await findUnreached(), undefined);
    await running.end();
  });

  it('offers nothing if a mark is damaged', async () => {
    await interrupt('A');
    appendFileSync(temp('.operations', run.id, 'run.jsonl'), '["B');
    assert.equal(await findUnreached(), undefined);
  });

  it('is removed with its last record', async () => {
    for (const stream of ['A', 'B']) await interrupt(stream);
    const [first, second] = await listInterrupted();
    await closeOperation(first!);
    assert.ok(readdirSync(temp('.operations')).includes(run.id));
    await closeOperation(second!);
    assert.deepEqual(readdirSync(temp('.operations')), []);
  });
});

describe('the steps that continue a run', () => {
  it('group the changed streams by their backup and options', () => {
    const request = { source: '/set', existing: 'replace', overrides: {} } as RestoreRequest;
    const filtered = { ...request, overrides: { replicas: 1 }, filter: { until: { seq: 7n } } };
    const streams = ['A', 'B', 'C', 'SKIPPED'].map((name) => ({ name, action: name[1] ? 'skip' : 'replace' }));
    const requests = new Map(streams.map(({ name }) => [name, name === 'B' ? filtered : request]));
    assert.deepEqual(listRunSteps({ streams: streams as PlannedStream[], requests }), [
      { ...step, streams: ['A', 'C'], options: { nextSequence: 'auto' } },
      { ...step, streams: ['B'], options: { replicas: '1', until: '7', nextSequence: 'auto' } },
    ]);
  });

  it('are outlined for thousands of replaces without blocking the event loop @full', async () => {
    const metadata = Object.fromEntries(Array.from({ length: 60 }, (_, id) => [`label${id}`, 'value']));
    const replaces = { created: '2026-01-01T00:00:00Z', state: { lastSeq: 1n, messages: 1 } };
    const streams = Array.from({ length: 4000 }, (_, id) => `S${id}`).map((name) => ({
      name,
      action: 'replace',
      replaces,
      knownConfig: { name, subjects: [name], metadata },
    }));
    const requests = new Map(streams.map(({ name }) => [name, { source: '/set', existing: 'replace', overrides: {} }]));
    const plan = { streams, requests } as unknown as RestorePlan;
    const outline = await assertNonBlocking('outlining', () => outlineRestore(plan));
    assert.equal(Object.keys(outline?.originals ?? {}).length, streams.length);
  });

  it('leave out the complete streams of a plain restore, and merge a partial one', () => {
    const plain = { ...step, existing: 'fail' as const };
    const toInfo = (name: string, lastSeq: bigint) => ({ config: { name }, state: { lastSeq } }) as StreamInfo;
    const restore = {
      steps: [{ ...plain, streams: ['DONE', 'PARTIAL', 'MISSING'] }],
      lastSequences: { DONE: '9', PARTIAL: '9', MISSING: '9' },
    };
    const streams = [toInfo('DONE', 12n), toInfo('PARTIAL', 4n), toInfo('constructor', 1n)];
    const listing = { streams, missing: [], offline: [] };
    assert.deepEqual(listFinishingSteps(restore, listing), [
      { ...plain, streams: ['MISSING'] },
      { ...plain, streams: ['PARTIAL'], existing: 'merge' },
    ]);
  });
});
