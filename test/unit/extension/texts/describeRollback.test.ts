import assert from 'node:assert/strict';
import { noteSummaries, type PlanWarning } from '../../../../src/engine';
import { describeRollback } from '../../../../src/extension/commands/rollBack/describeRollback';

describe('the dialog of a rollback', () => {
  const figures = { kept: 9, dropped: 5, firstDroppedSeq: 11n, isGrowing: false, canReuseSequences: false };
  const server = { addresses: ['nats.example.com:4222'], created: new Map(), apiPrefix: '', serverId: '' };
  const describeWith = (...warnings: PlanWarning[]) => describeRollback({ ...figures, server, warnings }, false);
  const cautionsOf = (text = '') => text.match(/(?<=^• ).*/gm);

  it('states each kind of caution once, and leaves the rest to the details', () => {
    const { brief, full } = describeWith(
      'ORDERS forbids removing messages.',
      { kind: 'newerRemoved', text: '5 messages are removed.' },
      { kind: 'rewound', text: 'A moves back.' },
      { kind: 'rewound', text: 'B moves back.' },
      { kind: 'detail', text: 'A detail.' },
    );
    assert.deepEqual(cautionsOf(brief), ['ORDERS forbids removing messages.', noteSummaries.rewound]);
    assert.equal(cautionsOf(full)?.length, 5);
  });

  it('has no details if it shows every warning', () => {
    assert.equal(describeWith('ORDERS forbids removing messages.').full, undefined);
  });
});
