import assert from 'node:assert/strict';
import { EventQueue } from '../../../src/engine/util/eventQueue';

describe('EventQueue', () => {
  async function drain(queue: EventQueue<string>): Promise<string[]> {
    const values: string[] = [];
    for await (const value of queue) values.push(value);
    return values;
  }

  it('delivers the values pushed before end and drops later ones', async () => {
    const queue = new EventQueue<string>();
    queue.push('progress');
    queue.push('finished');
    queue.end();
    queue.push('late progress');
    assert.deepEqual(await drain(queue), ['progress', 'finished']);
  });

  it('delivers the buffered values before throwing the failure', async () => {
    const queue = new EventQueue<string>();
    const values: string[] = [];
    queue.push('progress');
    queue.fail(new Error('gone'));
    queue.push('late progress');
    await assert.rejects(async () => {
      for await (const value of queue) values.push(value);
    }, /gone/);
    assert.deepEqual(values, ['progress']);
  });
});
