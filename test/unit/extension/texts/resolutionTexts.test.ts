import assert from 'node:assert/strict';
import { noteSummaries, type ResolutionPlan, type StreamResolution } from '../../../../src/engine';
import { buildResolutionDialog } from '../../../../src/extension/commands/interrupted/buildResolutionDialog';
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
    return planOf(stream, { restore: { request: { source: 'set' }, plan }, deletesStream, warnings: [note.text] });
  };

  it('states each step and each routine warning once', () => {
    const { question, detail, button } = finish([restorePlanOf('A'), restorePlanOf('B')]);
    assert.deepEqual([question, button], ['Finish 2 operations in shop?', 'Finish']);
    assert.deepEqual(detail.split('\n\n'), [
      'A (2 messages) and B (2 messages) will be restored from set.',
      noteSummaries.rewound,
    ]);
  });

  it('states for each stream how many messages are removed', () => {
    const planRemoval = (stream: string, count: number) => {
      const note = { kind: 'newerRemoved', text: `${count} messages are newer than the backup.` };
      const plan = { streams: [{ expected: { messages: 2 }, warnings: [note] }] };
      return planOf(stream, { restore: { request: { source: 'set' }, plan }, warnings: [note.text] });
    };
    assert.match(finish([planRemoval('A', 445), planRemoval('B', 7)]).detail, /^A: 445 messages[^]*^B: 7 messages/m);
  });

  it('names the streams of a warning that not all of them have', () => {
    assert.match(finish([planOf('A', { warnings: ['It is late.'] }), planOf('B')]).detail, /^A: It is late\.$/m);
  });

  it('names the deletion on its button if any plan deletes a stream', () => {
    const { detail, button } = finish([restorePlanOf('A'), restorePlanOf('B', true)]);
    assert.equal(button, 'Delete and Replace');
    assert.match(detail, /^B \(2 messages\) will be deleted/m);
  });

  it('lists the operations that have no plan', () => {
    assert.match(finish([planOf('A')], ['B: Cannot finish.']).detail, /B: Cannot finish\./);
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

  it('does not report a stream as reopened if its resolution has failed', () => {
    const { headline, text, needsAttention } = summarize({ isResolved: false, warnings: ['B did not reply.'] });
    assert.deepEqual([headline, needsAttention], ['Resolved 1 of 2 operations in shop. B did not reply.', true]);
    assert.doesNotMatch(text, /Stream B has its original/);
  });
});
