import assert from 'node:assert/strict';
import { noteSummaries } from '../../../src/engine/jobs/run/planNotes';
import { setImmediate } from 'node:timers/promises';
import { BackupError, type PlannedStream, type StreamRepair, type RestorePlan } from '../../../src/engine';
import { rememberSecrets } from '../../../src/engine/helpers';
import { buildReviewView } from '../../../src/extension/commands/restore/review/buildReviewView';
import { parseReviewMessage } from '../../../src/extension/commands/restore/review/parseReviewMessage';
import type { FieldName } from '../../../src/webview/protocol/restoreReview';
import { eventually } from '../../support/eventually';
import { openReview } from './openReview';

describe('the restore review', () => {
  const namesOf = (plan: RestorePlan | undefined) => plan?.streams.map(({ name }) => name);

  const loss = { reason: 'it was purged', seenAt: '', isOld: false, count: 1 };
  const toRepair = (name: string, action: StreamRepair['action']): StreamRepair => ({
    name,
    action,
    actionIfNamed: action,
    reason: 'used',
    why: `Reason of ${name}.`,
    loss,
    cautions: [],
    offers: [],
  });
  const withMessages = (messages: number) => ({ config: {}, state: { messages, bytes: 0, lastSeq: BigInt(messages) } });

  it('preselects the actions of the repair plan, and says why it skips a stream', async () => {
    const live = { EMPTY: withMessages(0), USED: withMessages(2) };
    const actions = { MISSING: 'restore', EMPTY: 'replaceEmpty', USED: 'merge', DELETED: 'none' } as const;
    const lost = new Map(Object.entries(actions).map(([name, action]) => [name, toRepair(name, action)]));
    const { calls, settled } = openReview([...lost.keys()], { existing: Object.keys(live), live, lost });
    const { rows } = await settled();
    assert.deepEqual(
      calls.map(({ request }) => `${request.streams?.join()} ${request.existing}`),
      ['MISSING fail', 'EMPTY replace-empty', 'USED merge'],
    );
    assert.deepEqual(
      rows.at(-1)?.notes.map(({ text }) => text),
      ['Reason of DELETED.'],
    );
  });

  it('names a damaged stream next to the button, before the streams that it restores', async () => {
    const damaged = { action: 'refused', error: { code: 'archiveDamaged', message: 'It is damaged.' } } as const;
    const { status } = await openReview(['A', 'B'], { adjust: (name) => (name === 'A' ? damaged : {}) }).settled();
    assert.equal(status.text, 'A cannot be restored. B will be restored: 1 message, 10 B.');
  });

  it('lists the plain replace before that of empty streams, because typing selects the first match', async () => {
    const { rows } = await openReview(['A', 'B'], { existing: ['A'], live: { A: withMessages(0) } }).settled();
    const firstMatches = rows.map(({ action }) => action.options.find(({ label }) => label.startsWith('Replace')));
    assert.deepEqual(
      firstMatches.map((option) => option?.value),
      ['replace', 'replace', undefined],
    );
  });

  describe('with Replace for all streams', () => {
    const replaceAll = async () => {
      const unchanged = new Set(['B']);
      const opened = openReview(['A', 'B'], { existing: ['A', 'B'], unchanged });
      opened.review.apply({ kind: 'action', row: 'all', value: 'replace' });
      const readActions = async () => (await opened.settled()).rows.slice(1).map(({ action }) => action.value);
      assert.deepEqual(await readActions(), ['replace', 'skip']);
      return { ...opened, unchanged, readActions };
    };

    it('plans an unchanged stream only if the user chooses Replace in its row', async () => {
      const { review, plannedStreams, readActions } = await replaceAll();
      assert.deepEqual(plannedStreams(), ['A']);
      review.apply({ kind: 'action', row: 1, value: 'replace' });
      assert.deepEqual(await readActions(), ['replace', 'replace']);
    });

    it('replaces an unchanged stream to which an option applies', async () => {
      const { edit, readActions } = await replaceAll();
      edit('all', 'until', '5');
      assert.deepEqual(await readActions(), ['replace', 'replace']);
    });

    for (const isMissing of [true, false]) {
      it(`replaces the followers of an origin that is ${isMissing ? 'missing' : 'replaced in its own row'}`, async () => {
        const existing = ['C', 'B', 'OTHER', ...(isMissing ? [] : ['A'])];
        const streams = ['A', { name: 'C', sources: [{ name: 'B' }] }, { name: 'B', mirror: { name: 'A' } }, 'OTHER'];
        const { review, settled } = openReview(streams, { existing, unchanged: new Set(existing) });
        review.apply({ kind: 'action', row: 'all', value: 'replace' });
        await settled();
        if (!isMissing) review.apply({ kind: 'action', row: 0, value: 'replace' });
        assert.deepEqual(
          review.choices.slice(1).map(({ action }) => action),
          ['replace', 'replace', 'skip'],
        );
      });
    }

    it('reports no change if a comparison fails only once', async () => {
      const { review, unchanged, settled } = await replaceAll();
      unchanged.clear();
      const confirmation = review.confirmUnchanged();
      unchanged.add('B');
      assert.equal(await confirmation, false);
      assert.match((await settled()).notes[0]?.text ?? '', /failed temporarily/);
    });

    it('withdraws its approval if a skipped stream has changed', async () => {
      const { review, unchanged, readActions } = await replaceAll();
      assert.ok(review.approve(review.revision));
      assert.equal(await review.confirmUnchanged(), true);
      unchanged.clear();
      assert.equal(await review.confirmUnchanged(), false);
      assert.deepEqual(await readActions(), ['replace', 'replace']);
    });
  });

  it('starts with one replica only on a standalone server', async () => {
    for (const isStandalone of [true, false]) {
      const { calls, settled } = openReview([{ name: 'A', subjects: ['a'], num_replicas: 3 }], { isStandalone });
      assert.equal(JSON.stringify(await settled()).includes('reduced to 1'), isStandalone);
      assert.equal(calls[0]?.request.overrides.replicas, isStandalone ? 1 : undefined);
    }
  });

  it('repairs no MQTT stream if one of them is rejected', async () => {
    const lost = new Map(['$MQTT_msgs', '$MQTT_sess', 'A'].map((name) => [name, toRepair(name, 'restore')]));
    const error = { code: 'archiveDamaged', message: '' } as const;
    const adjust = (name: string) => (name === '$MQTT_sess' ? ({ action: 'refused', error } as const) : {});
    const { review, settled } = openReview([...lost.keys()], { lost, adjust });
    await settled();
    assert.deepEqual(
      review.planner.merge().streams.map(({ action }) => action),
      ['refused', 'refused', 'restore'],
    );
  });

  it('plans the repair again if an empty stream has received a message', async () => {
    const error = { code: 'streamNotEmpty', message: '' } as const;
    const { settled } = openReview(['A'], {
      existing: ['A'],
      live: { A: withMessages(0) },
      lost: new Map([['A', toRepair('A', 'replaceEmpty')]]),
      repairs: [toRepair('A', 'merge')],
      adjust: (_, { existing }) => (existing === 'merge' ? { action: 'merge' } : { action: 'refused', error }),
    });
    assert.deepEqual((await settled()).button, { label: 'Restore', isEnabled: true, isDestructive: false });
    assert.equal((await settled()).rows[0]?.action.value, 'merge');
  });

  it('leaves the skipped streams out of the text next to the button if three sentences state its effects', async () => {
    const adjust = (name: string) => (name === 'A' ? ({ action: 'refused', exists: false } as const) : {});
    const { review, settled } = openReview(['A', 'B', 'C'], { existing: ['B', 'C'], adjust });
    assert.match((await settled()).status.text, /2 streams will be skipped\.$/);
    review.apply({ kind: 'action', row: 1, value: 'replace' });
    assert.match(
      (await settled()).status.text,
      /^This deletes B .* A cannot be restored\. B will be restored: [^.]*\.$/,
    );
  });

  it('does not promise that a lost stream keeps its messages if its configuration is updated', async () => {
    const live = { A: { config: {}, state: { messages: 2, bytes: 0, lastSeq: 2n } } };
    const lost = new Map([['A', toRepair('A', 'merge')]]);
    const { review, settled } = openReview(['A'], { existing: ['A'], live, lost });
    review.apply({ kind: 'action', row: 0, value: 'update' });
    const notes = (await settled()).rows.flatMap((row) => row.notes.map(({ text }) => text)).join(' ');
    assert.doesNotMatch(notes, /keeps its/);
    assert.match(notes, /lower limits can delete existing ones\. The stream's data loss stays open\.$/);
  });

  it('skips an existing stream by default, without verifying its backup', async () => {
    const { review, settled, plannedStreams } = openReview(['A', 'B'], { existing: ['A'] });
    const { button, revision } = await settled();
    assert.deepEqual([button.label, plannedStreams()], ['Restore', ['B']]);
    assert.deepEqual(namesOf(review.approve(revision)?.plan), ['B']);
  });

  it('skips a stream that only the plan finds on the server', async () => {
    const { settled } = openReview(['A'], { adjust: () => ({ action: 'refused', exists: true }) });
    const { rows, button } = await settled();
    assert.deepEqual([rows[0]?.action.value, rows[0]?.cells[0]?.text, button.isEnabled], ['skip', 'Exists', false]);
  });

  it('approves only the displayed plan, and ignores edits during the confirmation', async () => {
    const { review, settled, edit } = openReview(['A'], { existing: ['A'] });
    review.apply({ kind: 'action', row: 0, value: 'rename' });
    const harmless = await settled();
    review.apply({ kind: 'action', row: 0, value: 'replace' });
    assert.equal(review.approve(review.revision), undefined, 'approved before it was planned');
    const destructive = await settled();
    assert.equal(review.approve(harmless.revision), undefined);
    assert.equal(destructive.button.label, 'Delete and Replace');
    assert.equal(review.approve(destructive.revision)?.plan?.streams[0]?.action, 'replace');
    assert.equal(review.approve(review.revision), undefined, 'approved twice');
    edit(0, 'until', '5');
    assert.deepEqual(review.rows[0]?.typed, {});
  });

  it('does not apply the subjects and outputs of a copy to a replace', async () => {
    const { review, calls, settled, edit } = openReview(['A'], { existing: ['A'] });
    review.apply({ kind: 'action', row: 0, value: 'rename' });
    edit(0, 'subjects', 'copy.>');
    edit(0, 'outputs', 'inactive');
    review.apply({ kind: 'action', row: 0, value: 'replace' });
    await settled();
    const { overrides, inactive } = calls.at(-1)?.request ?? {};
    assert.deepEqual([overrides, inactive], [{ config: {} }, 'copiesInSameAccount']);
  });

  it('plans only the edited stream, once for several keystrokes', async () => {
    const { review, calls, settled, edit, plannedStreams } = openReview(['A', 'B', 'C']);
    await settled();
    for (const text of ['1', '12', '123']) {
      edit(1, 'until', text);
      await setImmediate();
    }
    const { revision } = await settled();
    assert.deepEqual(plannedStreams(), ['A,B,C', 'B']);
    assert.deepEqual(calls[1]?.request.filter, { until: { seq: 123n } });
    assert.deepEqual(
      calls[1]?.request.plannedEarlier?.map(({ name }) => name),
      ['A', 'C'],
    );
    assert.deepEqual(namesOf(review.approve(revision)?.plan), ['A', 'C', 'B']);
  });

  it('keeps the instant of a relative time while the clock advances', async () => {
    const { settled, edit, plannedStreams } = openReview(['A', 'B']);
    await settled();
    edit(0, 'until', '2h ago');
    await settled();
    const second = Math.floor(Date.now() / 1000);
    await eventually(() => assert.ok(Math.floor(Date.now() / 1000) > second));
    edit(1, 'until', '5');
    await settled();
    assert.deepEqual(plannedStreams(), ['A,B', 'A', 'B']);
  });

  it('plans the readers of a changed origin again, and restores them after it', async () => {
    const mirror = { name: 'MIRROR', mirror: { name: 'ORIGIN' } };
    const { review, settled, plannedStreams } = openReview([mirror, 'OTHER', 'ORIGIN'], { existing: ['ORIGIN'] });
    await settled();
    review.apply({ kind: 'action', row: 2, value: 'replace' });
    const { revision } = await settled();
    assert.deepEqual(plannedStreams(), ['MIRROR,OTHER', 'ORIGIN', 'MIRROR']);
    assert.deepEqual(namesOf(review.approve(revision)?.plan), ['OTHER', 'ORIGIN', 'MIRROR']);
  });

  it('cancels an outdated plan, and discards every plan that is not in use', async () => {
    const { review, calls, undiscarded, settled } = openReview(['A', 'B']);
    while (calls.length === 0) await Promise.resolve();
    review.apply({ kind: 'action', row: 0, value: 'skip' });
    await settled();
    assert.deepEqual([calls[0]?.signal.aborted, [...undiscarded].map(({ name }) => name)], [true, ['B']]);
    await review.close();
    assert.equal(undiscarded.size, 0);
  });

  it('cannot run while a plan has failed, and plans again on refresh', async () => {
    let isDown = true;
    const adjust = () => {
      if (isDown) throw new BackupError('timeout', 'The server did not reply.');
      return {};
    };
    const { review, settled } = openReview(['A'], { adjust });
    const { rows, button } = await settled();
    assert.deepEqual([rows[0]?.notes[0]?.text, button.isEnabled], ['The server did not reply.', false]);
    isDown = false;
    await review.refresh();
    assert.equal((await settled()).button.isEnabled, true);
  });

  const invalid: [FieldName, string, RegExp][] = [
    ['name', 'a.b', /name is invalid/],
    ['name', '', /name is invalid/],
    ['name', 'TAKEN', /TAKEN already exists/],
    ['name', 'B', /also restored as B/],
    ['subjects', ' ', /at least one subject/],
    ['subjects', 'a..b', /a\.\.b is not a valid subject/],
    ['filter', 'ok, a.>.b', /a\.>\.b is not a valid subject/],
    ['until', '2026-02-30 10:00', /sequence number, or a time/],
    ['until', '-1', /sequence number, or a time/],
    ['config', '{ "max_msgs": }', /not valid JSON/],
    ['config', '[]', /JSON object/],
    ['config', '{ "name": "X" }', /Remove "name"/],
  ];
  for (const [field, text, error] of invalid) {
    it(`shows an error at the field ${field} for ${JSON.stringify(text)}, and cannot run`, async () => {
      const { review, settled, edit } = openReview(['A', 'B'], { existing: ['TAKEN'] });
      await settled();
      edit(0, field, text);
      const { rows, revision } = buildReviewView(review);
      assert.match(rows[1]?.fields.find(({ name }) => name === field)?.error ?? '', error);
      assert.equal(review.approve(revision), undefined);
      await review.close();
    });
  }

  it('applies the fields of all streams in one request', async () => {
    const { calls, settled, edit, plannedStreams } = openReview(['A', 'B']);
    edit('all', 'replicas', '3');
    edit('all', 'tags', 'ssd, eu');
    await settled();
    assert.deepEqual(plannedStreams(), ['A,B']);
    assert.deepEqual(calls[0]?.request.overrides, { config: {}, replicas: 3, tags: ['ssd', 'eu'] });
  });

  it('leaves the subjects of a renamed bucket to the engine, except in a promotion', async () => {
    const bucket = { name: 'KV_A', subjects: ['$KV.A.>'] };
    const copy = openReview([bucket], { existing: ['KV_A'] });
    copy.review.apply({ kind: 'action', row: 0, value: 'rename' });
    const promotion = openReview([bucket], { preset: { as: 'KV_B' } });
    await Promise.all([copy.settled(), promotion.settled()]);
    const renamed = copy.calls[0]?.request;
    const promoted = promotion.calls[0]?.request;
    assert.deepEqual([renamed?.renameBuckets, renamed?.overrides], [true, { config: {} }]);
    assert.deepEqual([promoted?.renameBuckets, promoted?.inactive], [false, false]);
  });

  it('counts a deletion on another page next to the button, and finds its row by its warning', async () => {
    const names = Array.from({ length: 1000 }, (_, index) => `S${index}`);
    const adjust = (name: string) => ({ warnings: name === 'S999' ? ['Shared.', 'Own.'] : ['Shared.'] });
    const { review, settled } = openReview(names, { existing: ['S999'], adjust });
    for (const row of review.rows) row.isExpanded = false;
    review.apply({ kind: 'action', row: 'all', value: 'replace' });
    const { rows, notes, status } = await settled();
    assert.deepEqual(
      [rows.length, notes.map(({ text }) => text)],
      [51, ['Shared.', 'The warnings or errors of S999 are not on this page.']],
    );
    assert.match(status.text, /^This deletes S999 on the server, after a safety backup\./);
    review.apply({ kind: 'list', query: '', hasOnlyWarnings: true, page: 7 });
    const listed = (await settled()).rows.map(({ name, notes: own }) => [name, ...own.map(({ text }) => text)]);
    assert.deepEqual(listed, [['All streams'], ['S999', 'Own.']]);
  });

  it('shows a common risk once, keeps any other warning visible, and has the details in the expanded row', async () => {
    const adjust = (name: string) => {
      const notes = [
        { kind: 'detail' as const, text: `Figure of ${name}.` },
        { kind: 'pause' as const, text: `Risk of ${name}.` },
      ];
      return name === 'C' ? { warnings: ['Data is lost.'] } : { warnings: notes };
    };
    const { review, settled } = openReview(['A', 'B', 'C'], { adjust });
    for (const row of review.rows) row.isExpanded = row.stream === 'B';
    const readNotes = async () => {
      const view = await settled();
      return [view, ...view.rows.slice(1)].map(({ notes }) => notes.map(({ text }) => text).join(' '));
    };
    assert.deepEqual(await readNotes(), [
      `A, B: ${noteSummaries.pause}`,
      '',
      'Figure of B. Risk of B.',
      'Data is lost.',
    ]);
    review.apply({ kind: 'action', row: 1, value: 'skip' });
    assert.deepEqual(await readNotes(), ['', noteSummaries.pause, '', 'Data is lost.']);
  });

  describe('of a replace', () => {
    const replace = async (names: string[], { bytes = 10, isExpanded = false } = {}) => {
      const adjust = () =>
        ({
          expected: { messages: 1, bytes },
          replaces: {
            state: { messages: 8, bytes },
            lostMessages: 7,
            changedConsumers: 0,
            rewoundConsumers: 0,
            deletedConsumers: 0,
          },
          consumersInUse: [],
          warnings: [{ kind: 'newerRemoved', text: 'Some are newer.' }],
        }) as unknown as Partial<PlannedStream>;
      const { review, settled } = openReview(names, { existing: names, adjust, isStandalone: true });
      for (const row of review.rows) {
        row.isExpanded = isExpanded;
        review.apply({ kind: 'action', row: row.id, value: 'replace' });
      }
      const { notes, rows, status } = await settled();
      const texts = [...notes, ...rows.flatMap((row) => [...row.cells, ...row.notes]), status].map(({ text }) => text);
      return { notes: notes.map(({ text }) => text), removals: texts.join('\n').match(/Up to \d+|newer/g) };
    };

    it('states the removed messages once, and their total only for several streams', async () => {
      assert.deepEqual((await replace(['A'])).removals, ['Up to 7']);
      assert.deepEqual((await replace(['A', 'B'])).removals, ['Up to 7', 'Up to 7', 'Up to 14']);
    });

    it('also has a note about them if the table is long', async () => {
      assert.deepEqual((await replace([...'ABCDEFGHIJK'])).notes, [noteSummaries.newerRemoved]);
    });

    it('has a caution above the table only if the restore is long, even with its details open', async () => {
      assert.deepEqual((await replace(['A'], { isExpanded: true })).notes, []);
      assert.deepEqual((await replace(['A'], { bytes: 2 ** 30 })).notes, ['Caution.']);
    });
  });

  it('explains every action if all streams start as skipped', async () => {
    const { notes } = await openReview(['A'], { existing: ['A'] }).settled();
    assert.match(notes[0]?.text ?? '', /"Merge".*"Replace".*"Update configuration only"/);
  });

  it('redacts secrets and escapes invisible characters in every text', async () => {
    rememberSecrets(['review-s3cret']);
    const name = 'A\u202eB';
    const config = { name, subjects: [name], placement: { cluster: name, tags: [name] } };
    const { settled } = openReview([config], { adjust: () => ({ warnings: [`${name} uses review-s3cret.`] }) });
    const text = JSON.stringify(await settled());
    assert.match(text, /A\\\\u202eB uses …/);
    assert.doesNotMatch(text, /\u202e|s3cret/);
  });

  it('rejects messages that the page could not have sent', () => {
    const edit = { kind: 'edit', row: 1, field: 'name', value: 'X' };
    assert.deepEqual(parseReviewMessage({ ...edit, extra: true }, 2), edit);
    const messages = [
      ...[null, 'run', [], { kind: 'run' }, { kind: 'run', revision: '1' }, { kind: 'list', query: 1 }],
      ...[2, -1, 0.5, '0', 'all'].map((row) => ({ ...edit, row })),
      ...[{ field: '__proto__' }, { value: 1 }, { field: 'replicas', value: '9' }].map((part) => ({
        ...edit,
        ...part,
      })),
      { kind: 'action', row: 0, value: 'delete' },
      { kind: 'link', row: 0, link: 'workbench.action.quit' },
    ];
    for (const message of messages) assert.equal(parseReviewMessage(message, 2), undefined, JSON.stringify(message));
  });
});
