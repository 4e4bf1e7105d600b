import assert from 'node:assert/strict';
import { noteSummaries, type PlanWarning, type ResolutionPlan, type StreamResolution } from '../../../../src/engine';
import { buildReopeningDialog, buildResolutionDialog } from '../../../../src/extension/ui/texts/buildResolutionDialog';
import { summarizeResolutions } from '../../../../src/extension/commands/interrupted/summarizeResolutions';

const asIs = (path: string) => path;
const planOf = (stream: string, fields: object = {}) =>
  ({
    operation: { context: 'shop', stream },
    deletesStream: false,
    warnings: [],
    ...fields,
  }) as unknown as ResolutionPlan;
const paused = { original: { isPaused: true } };

describe('the dialog that confirms several resolutions', () => {
  const finish = (plans: ResolutionPlan[], problems: string[] = []) =>
    buildResolutionDialog('shop', { plans, problems }, 'finish', asIs);
  const restorePlanOf = (stream: string, deletesStream = false) => {
    const note = { kind: 'rewound', text: `The consumer of ${stream} is rewound.` };
    const plan = { streams: [{ expected: { messages: 2 }, warnings: [note] }] };
    return planOf(stream, { restore: { request: { source: 'set' }, plan }, deletesStream, warnings: [note] });
  };

  it('states each step and each routine warning once', () => {
    const { question, detail, button } = finish([restorePlanOf('A'), restorePlanOf('B')]);
    assert.deepEqual([question, button], ['Finish 2 operations in shop?', 'Finish']);
    assert.deepEqual(detail.split('\n\n'), [
      'A and B will be restored from set, with 4 messages.',
      noteSummaries.rewound,
    ]);
  });

  const replacePlanOf = (stream: string, warnings: PlanWarning[] = []) =>
    planOf(stream, {
      restore: {
        request: { source: 'set' },
        plan: { streams: [{ expected: { messages: 2 }, replaces: { lostMessages: 7 } }] },
      },
      deletesStream: true,
      warnings: [{ kind: 'newerRemoved', text: `${stream} has newer messages.` }, ...warnings],
    });

  it('states totals and the first names in order, and has each stream in its report', () => {
    const { detail, report = '' } = finish(['E', 'B', 'D', 'A', 'C'].map((stream) => replacePlanOf(stream)));
    assert.deepEqual(detail.split('\n\n'), [
      '5 streams (A, B, C and 2 more) will be deleted, and restored from set, with 10 messages.',
      'This removes up to 35 messages from the server, after a safety backup.',
    ]);
    assert.match(report, /## D\n\n- D will be deleted.*\n- D has newer messages\.\n\n## E/);
  });

  it('keeps its length if each of many streams has its own backup, warning and problem', () => {
    const names = Array.from({ length: 500 }, (_, index) => `S${index}`);
    const plans = names.map((stream) => replacePlanOf(stream, [`${stream} is late.`, { kind: 'pause', text: stream }]));
    for (const { restore, operation } of plans) restore!.request.source = operation.stream;
    const { detail, report = '' } = finish(
      plans,
      names.map((stream) => `Other ${stream}: Cannot finish.`),
    );
    const paragraphs = detail.split('\n\n');
    assert.ok(paragraphs.length <= 12, detail);
    assert.match(paragraphs[0] ?? '', /from 500 different backups, with 1,000 messages/);
    assert.deepEqual(paragraphs.slice(2, 4), ['This leaves out 500 other operations.', 'S0: S0 is late.']);
    assert.equal(paragraphs.at(-1), `Also read ${501 - (paragraphs.length - 4)} more warnings in the details.`);
    assert.match(report, /S499 is late[^]*Other S499: Cannot finish/);
  });

  it('says where the newer messages of a deleted stream stay', () => {
    const deleted = restorePlanOf('A');
    Object.assign(deleted.operation, { original: { savedIn: 'safety' } });
    assert.match(finish([deleted]).detail, /^Any newer messages of A stay only in a safety backup\.$/m);
  });

  it('does not call a deletion a restore', () => {
    const warnings = [{ kind: 'pause', text: 'Publishers get errors.' }];
    const plan = planOf('A', { operation: { stream: 'A', kind: 'delete' }, deletesStream: true, warnings });
    assert.match(finish([plan]).detail, /\n\nPublishers get errors\.$/);
  });

  it('has no report if it leaves nothing out', () => {
    assert.equal(finish([planOf('A', { warnings: ['It is late.'] })]).report, undefined);
  });

  it('names the streams once for the warnings that not all of them have', () => {
    assert.match(
      finish([planOf('A', { warnings: ['It is late.', 'It is dark.'] }), planOf('B')]).detail,
      /^A: It is late\. It is dark\.$/m,
    );
  });

  it('names the deletion on its button if any plan deletes a stream', () => {
    const { detail, button } = finish([restorePlanOf('A'), restorePlanOf('B', true)]);
    assert.equal(button, 'Delete and Replace');
    assert.match(detail, /^B will be deleted/m);
  });

  it('lists the operations that have no plan', () => {
    assert.match(finish([planOf('A')], ['B: Cannot finish.']).detail, /B: Cannot finish\./);
  });
});

describe('the dialog for operations without a record', () => {
  it('states each consequence once', () => {
    const discard = (stream: string) => ({
      stream,
      action: 'discard' as const,
      isFollowed: stream === 'C',
      origin: '',
    });
    const { question, detail } = buildReopeningDialog('shop', [
      discard('C'),
      { ...discard('B'), action: 'open' },
      discard('A'),
    ]);
    assert.equal(question, 'Resolve 3 operations in shop?');
    assert.deepEqual(detail.split('\n\n'), [
      'The interrupted restore of A and C will be discarded. Run it again before you start the publishers.',
      'C will stay closed until then, because mirrors and sourcing streams could skip new messages.',
      'B will accept messages again.',
    ]);
  });
});

describe('the summary of several resolutions', () => {
  const plans = [planOf('A', paused), planOf('B', paused)];
  const summarize = (second: Partial<StreamResolution>) => {
    const results = [
      { stream: 'A', isResolved: true },
      { stream: 'B', isResolved: true, ...second },
    ];
    return summarizeResolutions('shop', plans, { results, seconds: 1, resolution: 'finish' }, asIs);
  };

  it('counts the resolved operations', () => {
    const { headline, needsAttention } = summarize({});
    assert.deepEqual([headline, needsAttention], ['Resolved 2 of 2 operations in shop.', false]);
  });

  it('is no warning if a merge has only renumbered messages, as its plan stated', () => {
    const omitted = { filtered: 0, superseded: 0, expired: 0 };
    const merged = {
      unit: 'message',
      returned: 5,
      kept: 2,
      omitted,
      renumbered: { messages: 2, by: 5 },
      redelivered: 0,
    };
    const outcome = { outcome: 'restored', compared: 'equal', differences: [], explained: [], leftBehind: 'nothing' };
    const streams = [{ name: 'B', restoredAs: 'B', expected: { messages: 7 }, merged, ...outcome }];
    assert.equal(summarize({ restore: { seconds: 1, streams } } as object).needsAttention, false);
  });

  it('does not report a stream as reopened if its resolution has failed', () => {
    const { headline, text, needsAttention } = summarize({ isResolved: false, warnings: ['B did not reply.'] });
    assert.deepEqual([headline, needsAttention], ['Resolved 1 of 2 operations in shop. B did not reply.', true]);
    assert.doesNotMatch(text, /Stream B has its original/);
  });
});
