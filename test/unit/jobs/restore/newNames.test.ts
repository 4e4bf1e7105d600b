import assert from 'node:assert/strict';
import { buildRenameWarnings } from '../../../../src/engine/jobs/restore/plan/newNames';

describe('buildRenameWarnings', () => {
  const names = new Map([
    ['ORDERS', 'COPY'],
    ['ALL', 'ALL_COPY'],
  ]);

  it('warns once if a stream still mirrors or sources from the old name of a renamed stream', () => {
    const sources = [{ name: 'ORDERS', filter_subject: 'a' }, { name: 'ORDERS' }, { name: 'OTHER' }];
    const [warning, ...others] = buildRenameWarnings({ name: 'ALL' }, { name: 'ALL_COPY', sources }, names);
    assert.match(
      warning ?? '',
      /^ORDERS is restored as COPY, but ALL_COPY still reads ORDERS\. .* with a different "sources"/,
    );
    assert.deepEqual(others, []);
    const [mirror] = buildRenameWarnings({ name: 'MIRROR' }, { name: 'MIRROR', mirror: { name: 'ORDERS' } }, names);
    assert.match(
      mirror ?? '',
      /^ORDERS is restored as COPY, but MIRROR still reads ORDERS\. .* with a different "mirror"/,
    );
  });

  it('does not warn if the origin keeps its name or is in another account', () => {
    const mirror = { name: 'ORDERS', external: { api: '$JS.hub.API' } };
    assert.deepEqual(
      buildRenameWarnings({ name: 'ALL' }, { name: 'ALL_COPY', sources: [{ name: 'OTHER' }] }, names),
      [],
    );
    assert.deepEqual(buildRenameWarnings({ name: 'MIRROR' }, { name: 'MIRROR', mirror }, names), []);
    const selfRename = new Map([['ORDERS', 'COPY']]);
    assert.deepEqual(
      buildRenameWarnings({ name: 'ORDERS' }, { name: 'COPY', mirror: { name: 'ORDERS' } }, selfRename),
      [],
    );
  });

  it("warns that a renamed bucket's keys cannot be found, unless a mirror gets its origin bucket's name", () => {
    const mirror = { name: 'KV_standby', mirror: { name: 'KV_settings' } };
    const getWarnings = (name: string) => buildRenameWarnings(mirror, { name }, new Map([['KV_standby', name]]));
    assert.deepEqual(getWarnings('KV_settings'), []);
    assert.match(getWarnings('KV_other').join(), /keep the subjects of bucket settings/);
  });
});
