import assert from 'node:assert/strict';
import type { PlainValue, PlannedChange, RestoreConfigurationResult } from '../../../../src/engine';
import { ConfigurationError } from '../../../../src/engine/config/text/configurationError';
import { layOutLine } from '../../../../src/extension/editors/page/pageLine';
import { formatValueChange } from '../../../../src/extension/editors/planEntries';
import { renderPlan } from '../../../../src/extension/editors/planText';
import type { PlanPage } from '../../../../src/extension/services/documents/planPages';

const maxAgeChange = { field: 'max_age', from: 0, to: 86_400_000_000_000, verdict: 'applies' } as const;

function change(stream: string, overrides: Partial<PlannedChange> = {}): PlannedChange {
  return { kind: 'stream', stream, action: 'unchanged', judgedBy: 'rule', changes: [], warnings: [], ...overrides };
}

function createPlanPage(changes: PlannedChange[], overrides: Partial<PlanPage> = {}): PlanPage {
  const items = changes.map((each) => ({ change: each, wanted: { name: each.stream } }));
  const plan = {
    context: 'prod',
    serverVersion: '2.15.2',
    server: {
      addresses: ['n1:4222'],
      clusterName: 'east',
      account: 'user app',
      created: new Map([['ORDERS', '2026-01-01T00:00:00Z']]),
      replaced: 0,
    },
    sources: [{ path: '/w/config' }],
    updateStreams: true,
    asked: { questions: 0, unasked: [] },
    problems: [],
  };
  return { state: 'open', plan: { ...plan, items }, ...overrides } as unknown as PlanPage;
}

const renderShownLines = (shown: PlanPage) =>
  renderPlan(shown, (path) => path.replace('/w/', ''), []).map((line) => layOutLine(line));
const renderLines = (shown: PlanPage) => renderShownLines(shown).map(({ text }) => text);

describe('renderPlan', () => {
  it('states once that a plan without changes has nothing to apply', () => {
    assert.equal(renderLines(createPlanPage([]))[3], 'There is nothing to apply.');
  });

  it('shows field values in human-readable form, and each reason on its own line', () => {
    const storage = { field: 'storage', from: 'file', to: 'memory', verdict: 'refused', reason: 'Never.' } as const;
    const shown = createPlanPage([
      change('KV', { action: 'refused', changes: [storage] }),
      change('ORDERS', { action: 'update', changes: [maxAgeChange] }),
    ]);
    assert.deepEqual(renderLines(shown), [
      'Plan for context prod',
      'From config',
      '',
      '1 to update, 1 rejected. Nothing has been sent.',
      '',
      'Rejected by the server: not sent (1)',
      '  stream KV',
      '      storage  "file" → "memory"',
      '          rejected: Never.',
      '',
      'Update (1)',
      '  stream ORDERS',
      '      max_age  unlimited → 24 h',
      '',
      'Target: cluster east at n1:4222 as user app, which has 1 stream (nats-server 2.15.2)',
    ]);
  });

  it('shows the warning about deleted messages before the changes, but only if the changes would be sent', () => {
    const deletes = { messages: 400, exact: true, reason: 'max_msgs 100 is below 500' };
    const deleting = change('ORDERS', { action: 'update', changes: [maxAgeChange], deletes });
    const [, , , summary, first, , title, firstStreamLine] = renderLines(
      createPlanPage([change('A', { action: 'update' }), deleting]),
    );
    assert.equal(summary, '2 to update. Nothing has been sent.');
    assert.equal(first, '⚠ DELETES 400 messages from ORDERS.');
    assert.deepEqual([title, firstStreamLine], ['Update (2)', '  stream ORDERS']);
    assert.deepEqual(renderLines(createPlanPage([deleting], { state: 'cancelled' })).slice(3, 5), [
      'Canceled. Nothing was sent.',
      '',
    ]);
    const linesWithUpdatesOff = renderLines(createPlanPage([{ ...deleting, action: 'differs' }]));
    assert.ok(!linesWithUpdatesOff.join().includes('DELETES'));
    assert.ok(linesWithUpdatesOff.includes('      ⚠ Would delete 400 messages: max_msgs 100 is below 500'));
  });

  it('styles data loss as an error and a warning as a warning, whatever their words are', () => {
    const deletes = { messages: 4, exact: true, reason: 'max_msgs' };
    const shown = createPlanPage([change('⚠ DELETES', { action: 'update', deletes, warnings: ['Failed (1)'] })]);
    assert.deepEqual(renderShownLines(shown).slice(4, -2), [
      { text: '⚠ DELETES 4 messages from ⚠ DELETES.', style: 'error' },
      { text: '' },
      { text: 'Update (1)', style: 'heading' },
      { text: '  stream ⚠ DELETES' },
      { text: '      ⚠ DELETES 4 messages: max_msgs', style: 'error' },
      { text: '      ⚠ Failed (1)', style: 'warning' },
    ]);
  });

  it('styles the summary as a success only if every change was applied', () => {
    const result = { applied: [{ stream: 'A', action: 'create', differences: [] }], failed: [] };
    const readSummaryStyle = (...others: PlannedChange[]) => {
      const overrides = { state: 'applied', result: result as unknown as RestoreConfigurationResult } as const;
      return renderShownLines(createPlanPage([change('A', { action: 'create' }), ...others], overrides))[3]?.style;
    };
    assert.equal(readSummaryStyle(), 'success');
    assert.equal(readSummaryStyle(change('B', { action: 'refused' })), 'warning');
  });

  it('reports which changes the server has validated, and why others were not validated', () => {
    const failures = ['Validating the configuration of stream A: no permission.'];
    const validationLines = (requests: number, overrides: Partial<PlannedChange>, reasons: string[] = []) => {
      const shown = createPlanPage([change('A', { action: 'create', ...overrides })]);
      const plan = { ...shown.plan, asked: { questions: requests, unasked: reasons } };
      return renderLines({ ...shown, plan }).slice(9, -1);
    };
    assert.deepEqual(validationLines(2, { judgedBy: 'server' }), [
      'The server has validated the changes without applying them.',
    ]);
    assert.deepEqual(validationLines(1, { judgedBy: 'unknown' }, failures), [
      'The server can validate 1 change only when it is sent.',
      '  Validating the configuration of stream A: no permission.',
    ]);
  });

  it('reports that created streams will be empty, unless an origin fills them', () => {
    const shown = createPlanPage(['A', 'B', 'COPY'].map((name) => change(name, { action: 'create' })));
    shown.plan.items[2]!.wanted = { name: 'COPY', mirror: { name: 'A' } };
    assert.equal(renderLines(shown).at(-2), 'A and B will be empty, because a configuration has no messages.');
    assert.doesNotMatch(renderLines({ ...shown, state: 'cancelled' }).join(), /empty/);
  });

  it('sums the messages deleted by the changes to a stream and its consumers', () => {
    const deleting = (messages: number, exact: boolean, overrides: Partial<PlannedChange> = {}) =>
      change('ORDERS', { action: 'update', deletes: { messages, exact, reason: 'so' }, ...overrides });
    const consumerChange = deleting(5, false, { kind: 'consumer', consumer: 'NEW' });
    const text = renderLines(createPlanPage([deleting(400, true), consumerChange]));
    assert.ok(text.includes('⚠ DELETES up to 405 messages from ORDERS.'), text.join('\n'));
    assert.ok(text.includes('      ⚠ DELETES up to 5 messages: so'), text.join('\n'));
  });

  it('escapes line breaks and bidirectional control characters in a stream name', () => {
    const forged = change('A\nUpdate (1)\n  stream \u202eSREDRO', { action: 'create' });
    const text = renderLines(createPlanPage([forged]));
    assert.ok(text.includes('  stream A\\u000aUpdate (1)\\u000a  stream \\u202eSREDRO'), text.join('\n'));
  });

  it('groups a change that is identical in many streams', () => {
    const names = Array.from({ length: 300 }, (_, index) => `S${String(index).padStart(3, '0')}`);
    const other = { field: 'max_msgs', from: -1, to: 5, verdict: 'applies' } as const;
    const shown = renderLines(
      createPlanPage(
        names.map((name, index) => change(name, { action: 'update', changes: [index === 7 ? other : maxAgeChange] })),
      ),
    );
    assert.equal(shown.filter((line) => line.includes('max_age')).length, 1);
    assert.deepEqual(shown.slice(5, 9), [
      'Update (300)',
      '  Identical for 299 streams:',
      '      max_age  unlimited → 24 h',
      '    S000, S001, S002, S003, S004, S005, S006,',
    ]);
    assert.ok(shown.includes('  stream S007'));
    assert.ok(shown.includes('      max_msgs  unlimited → 5 messages'));
    assert.ok(shown.length < 60, `${shown.length} lines`);
    for (const name of names)
      assert.ok(
        shown.some((line) => new RegExp(`\\b${name}\\b`).test(line)),
        name,
      );
    const unchangedLines = renderLines(createPlanPage(names.map((name) => change(name))));
    assert.deepEqual(unchangedLines.slice(5, -1), ['Unchanged: S000, S001, S002 and 297 more.']);
  });

  it('shows what a retry would do after an attempt that changed nothing, and hides the failure during the retry', () => {
    const deletes = { messages: 400, exact: true, reason: 'max_msgs 100 is below 500' };
    const planned = [change('ORDERS', { action: 'update', changes: [maxAgeChange], deletes })];
    const error = { code: 'serverError', message: 'The server rejected the request.' } as const;
    const failed = [{ kind: 'stream', stream: 'ORDERS', action: 'update', error }] as const;
    const result: RestoreConfigurationResult = { plan: [], problems: [], applied: [], failed: [...failed] };
    const renderStatusLines = (state: PlanPage['state']) =>
      renderLines(createPlanPage(planned, { state, result })).slice(3, 5);
    const deleting = '⚠ DELETES 400 messages from ORDERS.';
    assert.deepEqual(renderStatusLines('open'), [
      'Nothing was changed: 1 failed. Choose Apply to try again.',
      deleting,
    ]);
    assert.deepEqual(renderStatusLines('decided'), [
      '1 to update. Waiting for confirmation. Nothing has been sent.',
      deleting,
    ]);
    assert.deepEqual(renderStatusLines('applying'), ['Applying: 1 to update …', deleting]);
    assert.equal(renderStatusLines('cancelled')[0], 'Canceled. Nothing was changed.');
  });

  it('shows the outcome of each change after the plan is applied', () => {
    const error = { code: 'serverError', message: 'The server rejected the request.' } as const;
    const done = { kind: 'stream', stream: 'B', action: 'update', differences: [] } as const;
    const dropped = { field: 'max_age', sent: 5, returned: 0 };
    const result: RestoreConfigurationResult = {
      plan: [],
      problems: [],
      applied: [{ ...done, differences: [dropped] }],
      failed: [{ kind: 'stream', stream: 'A', action: 'create', error }],
      saved: '/w/undo/1',
    };
    const planned = [change('A', { action: 'create' }), change('B', { action: 'update' })];
    const shown = createPlanPage([...planned, change('C', { action: 'update' })], { state: 'applied', result });
    assert.deepEqual(renderLines(shown).slice(3, -1), [
      'Applied: 1 updated, 1 failed, 1 not sent.',
      'The previous configuration is saved in undo/1.',
      '',
      'Failed (1)',
      '  stream A',
      '      The server rejected the request.',
      '',
      'Updated (1)',
      '  stream B',
      '      ! The server stored max_age as 0, not 5.',
      '',
      'Not sent (1)',
      '  stream C',
      '',
    ]);
  });

  it('shows the error and offers a retry if every change failed', () => {
    const error = { code: 'serverError', message: 'The server rejected the request.' } as const;
    const result: RestoreConfigurationResult = {
      plan: [],
      problems: [],
      applied: [],
      failed: [{ kind: 'stream', stream: 'A', action: 'create', error }],
    };
    const text = renderLines(createPlanPage([change('A', { action: 'create' })], { result }));
    assert.equal(text[3], 'Nothing was changed: 1 failed. Choose Apply to try again.');
    assert.ok(text.includes('      The server rejected the request.'), text.join('\n'));
  });

  it('lists each source backup with the streams taken from it', () => {
    const shown = createPlanPage([change('A', { action: 'create' })]);
    const set = (day: string) => ({ path: `/w/${day}`, context: 'prod', started: `${day}T12:00:00Z` });
    shown.plan.sources = ['2026-11-23', '2026-11-24'].map((day, index) => {
      return { path: `/w/${day}`, set: set(day), streams: index === 0 ? ['A'] : ['B', 'C', 'D', 'E'] };
    });
    const from = (renderLines(shown)[1] ?? '').replace(/\d\d:00:00/g, 'noon');
    const first = 'From the backup of prod taken at 2026-11-23 noon (A); ';
    assert.equal(from, `${first}the backup of prod taken at 2026-11-24 noon (B, C, D and 1 more)`);
  });

  it('counts unusable files in its summary, and lists them before the changes', () => {
    const shown = createPlanPage([change('A', { action: 'create' })]);
    const file = '/w/config/x.json';
    const { code, message } = new ConfigurationError('notABackup', file, 'is not JSON.', 3);
    shown.plan.problems = [{ file, line: 3, code, message }];
    assert.deepEqual(renderLines(shown).slice(3, 8), [
      '1 to create, 1 file unusable. Nothing has been sent.',
      '',
      'Files that could not be used (1)',
      '  config/x.json, line 3, is not JSON.',
      '',
    ]);
  });

  it('names the file and lines of each rejected item, even in a group', () => {
    const reject = (name: string) =>
      change(name, { action: 'refused', changes: [maxAgeChange], file: `/w/${name}.json`, rejectedLines: [2, 5] });
    assert.ok(renderLines(createPlanPage([reject('A')])).includes('  stream A (A.json, lines 2 and 5)'));
    assert.ok(renderLines(createPlanPage(['A', 'B', 'C'].map(reject))).includes('    C (C.json, lines 2 and 5)'));
  });
});

describe('formatting a changed value', () => {
  const shown = (from: PlainValue, to: PlainValue) => formatValueChange({ from, to });
  const subjects = Array.from({ length: 1000 }, (_, index) => `orders.${index}`);

  it('shows short values in full', () => {
    assert.equal(shown(['a'], ['a', 'b']), '["a"] → ["a","b"]');
    assert.equal(shown(null, true), 'not set → true');
  });

  it('shows only the added and removed items of a long list', () => {
    const remainingSubjects = subjects.filter((subject) => subject !== 'orders.7');
    assert.equal(shown(subjects, remainingSubjects), '1,000 → 999 values, removing "orders.7"');
    assert.match(shown([], subjects), /^0 → 1,000 values, adding "orders.0", "orders.1", "orders.2" and 997 more$/);
    assert.equal(shown(subjects, [...subjects].reverse()), '1,000 → 1,000 values, reordered');
  });

  it('shows only the differing part of a long string', () => {
    const text = 'x'.repeat(100);
    assert.equal(shown(`${text}old`, `${text}new`), '…xxxxxxxxxxxxold" → …xxxxxxxxxxxxnew"');
  });
});
