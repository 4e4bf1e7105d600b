import assert from 'node:assert/strict';
import { Semaphore } from '../../../src/engine/util/async/semaphore';

describe('Semaphore', () => {
  const setUp = (capacity: number) => {
    const semaphore = new Semaphore(capacity);
    const started: string[] = [];
    const begin = async (name: string, weight?: number) => {
      const release = await semaphore.acquire(weight);
      started.push(name);
      return release;
    };
    return { atMost: semaphore, begun: started, begin };
  };
  const flushEventLoop = () => new Promise((resolve) => setImmediate(resolve));

  it('admits tasks in FIFO order while their total weight fits the capacity', async () => {
    const { begun: started, begin } = setUp(10);
    const first = await begin('a', 6);
    void begin('b', 6);
    void begin('c', 1);
    await flushEventLoop();
    assert.deepEqual(started, ['a']);
    first();
    await flushEventLoop();
    assert.deepEqual(started, ['a', 'b', 'c']);
  });

  it('runs a task exclusively if its weight exceeds the total capacity', async () => {
    const { begun: started, begin } = setUp(10);
    const first = await begin('a', 1);
    const large = begin('large', 50);
    void begin('b', 1);
    await flushEventLoop();
    assert.deepEqual(started, ['a']);
    first();
    const release = await large;
    await flushEventLoop();
    assert.deepEqual(started, ['a', 'large']);
    release();
    await flushEventLoop();
    assert.deepEqual(started, ['a', 'large', 'b']);
  });

  it('releases capacity only once if release is called repeatedly', async () => {
    const { atMost: semaphore, begun: started, begin } = setUp(1);
    const release = await begin('a');
    void begin('b');
    void begin('c');
    release();
    release();
    await flushEventLoop();
    assert.deepEqual(started, ['a', 'b']);
    assert.equal(semaphore.hasWaiters, true);
  });
});
