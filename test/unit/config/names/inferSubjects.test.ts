import assert from 'node:assert/strict';
import { inferSubjects } from '../../../../src/engine/config/names/inferSubjects';
import { subjectsOverlap } from '../../../../src/engine/config/names/subjects';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';

describe('inferSubjects', () => {
  const table: [string[], string[], string[]][] = [
    [[], [], []],
    [['orders'], [], ['orders']],
    [['orders.new.1', 'orders.new.2', 'orders.old'], [], ['orders.>']],
    [['orders', 'orders.new', 'returns.1'], [], ['orders', 'orders.>', 'returns.>']],
    [['$KV.settings.colour', '$KV.settings.a.b'], [], ['$KV.settings.>']],
    [['$O.files.C.x', '$O.files.M.y'], [], ['$O.files.>']],
    [['shop.orders.1', 'shop.orders.2'], ['shop.returns.*'], ['shop.orders.>']],
    [['shop.1', 'shop.2'], ['shop.3'], ['shop.1', 'shop.2']],
  ];
  for (const [messageSubjects, takenSubjects, expected] of table) {
    it(`infers subjects from ${messageSubjects.join(', ') || 'no messages'}${takenSubjects.map((each) => ` when ${each} is taken`).join()}`, async () => {
      const isTaken = (subject: string) => takenSubjects.some((other) => subjectsOverlap(subject, other));
      assert.deepEqual(await inferSubjects(messageSubjects, isTaken), expected);
    });
  }

  it('infers a wildcard from 100,000 subjects without blocking the event loop', async () => {
    const subjects = Array.from({ length: 100_000 }, (_, id) => `orders.${id}`);
    const inferred = await assertNonBlocking('the search for subjects', () => inferSubjects(subjects, () => false));
    assert.deepEqual(inferred, ['orders.>']);
  });
});
