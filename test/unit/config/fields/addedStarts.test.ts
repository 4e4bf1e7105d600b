import assert from 'node:assert/strict';
import { withAddedStarts, withoutAddedStarts } from '../../../../src/engine/config/fields/addedStarts';
import type { StreamConfig } from '../../../../src/engine/model';

describe('the starts that a restore adds to sources', () => {
  const sources = [
    { name: 'ORDERS', filter_subject: 'orders.eu' },
    { name: 'ORDERS', subject_transforms: [{ src: 'orders.us', dest: 'us' }], opt_start_seq: 5 },
    { name: 'ORDERS', external: { api: '$JS.hub.API' } },
    { name: 'ORDERS' },
  ];
  const own: StreamConfig = { name: 'ALL', sources };
  const marked = withAddedStarts(own, new Map([81n, 82n, 83n, 2n ** 60n].entries()));
  const startsOf = (config: StreamConfig) => config.sources?.map((source) => source['opt_start_seq']);

  it('are marked separately for each source of one origin', () => {
    assert.deepEqual(startsOf(marked), [81, 82, 83, 2n ** 60n]);
    assert.deepEqual(marked.metadata, {
      'jetstream-backup.start.ORDERS filter=orders.eu': '81',
      'jetstream-backup.start.ORDERS filter=orders.us dest=us': '82 instead of 5',
      'jetstream-backup.start.ORDERS api=$JS.hub.API': '83',
      'jetstream-backup.start.ORDERS': '1152921504606846976',
    });
  });

  it("leave the user's starts and metadata when they are removed", () => {
    assert.deepEqual(withoutAddedStarts(marked), own);
    const labeled = { ...own, metadata: { owner: 'billing' } };
    assert.deepEqual(withoutAddedStarts(withAddedStarts(labeled, new Map([[1, 9n]]))), labeled);
  });

  it("remember the user's start through a second restore", () => {
    const again = withAddedStarts(marked, new Map([[1, 200n]]));
    assert.deepEqual(startsOf(again), [81, 200, 83, 2n ** 60n]);
    assert.deepEqual(withoutAddedStarts(again), own);
  });

  it('are recognized after the sources were reordered', () => {
    const reordered = { ...marked, sources: [...(marked.sources ?? [])].reverse() };
    assert.deepEqual(withoutAddedStarts(reordered).sources, [...sources].reverse());
  });

  it("become the user's own if another client changes them", () => {
    const edited = [{ name: 'ORDERS', opt_start_seq: 7 }];
    assert.deepEqual(withoutAddedStarts({ ...marked, sources: edited }), { name: 'ALL', sources: edited });
  });
});
