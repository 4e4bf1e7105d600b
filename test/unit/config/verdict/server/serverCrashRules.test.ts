import assert from 'node:assert/strict';
import {
  checkZeroPartitionCrash,
  checkMaxWaitingCrash,
} from '../../../../../src/engine/config/verdict/server/serverCrashRules';

describe('configurations that crash the server', () => {
  it('detects a max_waiting that exhausts memory on servers up to 2.10.12', () => {
    const crashes = (waiting: number | bigint, version: string) =>
      checkMaxWaitingCrash({ max_waiting: waiting }, version) !== undefined;
    assert.deepEqual(
      ['2.9.10', '2.10.12', '2.10.14', '2.15.2'].map((version) => crashes(2n ** 62n, version)),
      [true, true, false, false],
    );
    assert.equal(crashes(512, '2.9.10'), false);
  });

  it('detects a mapping with 0 partitions in any stream field on servers up to 2.11', () => {
    const crashes = (config: object, version = '2.11.17') =>
      checkZeroPartitionCrash({ name: 'S', ...config }, version) !== undefined;
    const to = (dest: string) => ({ src: 's.*', dest });
    const none = to('x.{{partition(0,1)}}');
    assert.equal(crashes({ subject_transform: none }), true);
    assert.equal(crashes({ republish: to('x.{{ Partition( 4294967296 , 1 ) }}') }), true);
    assert.equal(crashes({ sources: [{ name: 'O', subject_transforms: [to('x.>'), none] }] }), true);
    assert.equal(crashes({ mirror: { name: 'O', subject_transforms: [none] } }), true);
    assert.equal(crashes({ subject_transform: to('x.{{partition(10,1)}}') }), false);
    assert.equal(crashes({ subject_transform: none }, '2.12.0'), false);
  });
});
