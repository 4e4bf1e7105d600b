import assert from 'node:assert/strict';
import { AtMost } from '../../../src/engine/util/atMost';

describe('Semaphore', () => {
  const lanes = (most: number) => {
    const atMost = new AtMost(most);
    const begun: string[] = [];
    const begin = async (name: string, share?: number) => {
      const leave = await atMost.enter(share);
      begun.push(name);
      return leave;
    };
    return { atMost, begun, begin };
  };
  const settled = () => new Promise((resolve) => setImmediate(resolve));

  it('admits work by weight in FIFO order', async () => {
    const { begun, begin } = lanes(10);
    const [first] = [await begin('a', 6), begin('b', 6), begin('c', 1)];
    await settled();
    assert.deepEqual(begun, ['a']);
    first();
    await settled();
    assert.deepEqual(begun, ['a', 'b', 'c']);
  });

  it('runs work alone if it exceeds the total capacity', async () => {
    const { begun, begin } = lanes(10);
    const [first, large] = [await begin('a', 1), begin('large', 50)];
    void begin('b', 1);
    await settled();
    assert.deepEqual(begun, ['a']);
    first();
    const leave = await large;
    await settled();
    assert.deepEqual(begun, ['a', 'large']);
    leave();
    await settled();
    assert.deepEqual(begun, ['a', 'large', 'b']);
  });

  it('releases capacity only once if release is called repeatedly', async () => {
    const { atMost, begun, begin } = lanes(1);
    const leave = await begin('a');
    void begin('b');
    void begin('c');
    leave();
    leave();
    await settled();
    assert.deepEqual(begun, ['a', 'b']);
    assert.equal(atMost.hasWaiting, true);
  });
});
