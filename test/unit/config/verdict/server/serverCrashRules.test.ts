import assert from 'node:assert/strict';
import {
  checkZeroPartitionCrash,
  checkMaxWaitingCrash,
} from '../../../../../src/engine/config/verdict/server/serverCrashRules';

describe('configurations that crash the server', () => {
  it('detects a max_waiting that exhausts memory on servers up to 2.10.12', () => {
    const wouldCrash = (maxWaiting: number | bigint, version: string) =>
      checkMaxWaitingCrash({ max_waiting: maxWaiting }, version) !== undefined;
    assert.deepEqual(
      ['2.9.10', '2.10.12', '2.10.14', '2.15.2'].map((version) => wouldCrash(2n ** 62n, version)),
      [true, true, false, false],
    );
    assert.equal(wouldCrash(512, '2.9.10'), false);
  });

  it('detects a mapping with 0 partitions in any stream field on servers up to 2.11', () => {
    const wouldCrash = (config: object, version = '2.11.17') =>
      checkZeroPartitionCrash({ name: 'S', ...config }, version) !== undefined;
    const mappingTo = (dest: string) => ({ src: 's.*', dest });
    const zeroPartitionMapping = mappingTo('x.{{partition(0,1)}}');
    assert.equal(wouldCrash({ subject_transform: zeroPartitionMapping }), true);
    assert.equal(wouldCrash({ republish: mappingTo('x.{{ Partition( 4294967296 , 1 ) }}') }), true);
    assert.equal(
      wouldCrash({ sources: [{ name: 'O', subject_transforms: [mappingTo('x.>'), zeroPartitionMapping] }] }),
      true,
    );
    assert.equal(wouldCrash({ mirror: { name: 'O', subject_transforms: [zeroPartitionMapping] } }), true);
    assert.equal(wouldCrash({ subject_transform: mappingTo('x.{{partition(10,1)}}') }), false);
    assert.equal(wouldCrash({ subject_transform: zeroPartitionMapping }, '2.12.0'), false);
  });
});
