import assert from 'node:assert/strict';
import { useMirrorSite } from '../../../support/engine/useMirrorSite';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { newestV1Version } from '../../../support/servers/tools';

describe(`a repair from a mirror whose backup ends inside an atomic batch, on nats-server ${newestV1Version}`, () => {
  let server: NatsServer;
  before(async () => (server = await startNatsServer({ version: newestV1Version })));
  after(() => server.stop());
  const site = useMirrorSite(() => server.url);

  /** Stores parts of a batch of four. The server stores each message immediately, because the batch's ID is empty. */
  async function storeParts(...positions: number[]): Promise<void> {
    for (const position of positions)
      await site.publish([`part${position}`], 'orders.us', {
        'Nats-Batch-Id': '',
        'Nats-Batch-Sequence': String(position),
        ...(position === 4 && { 'Nats-Batch-Commit': '1' }),
      });
  }

  for (const [state, lose] of [
    ['purged', () => site.purge()],
    ['missing', () => site.remove()],
  ] as const)
    for (const [outcome, link, parts] of [
      ['completes that batch', {}, ['part1', 'part2', 'part3', 'part4']],
      ['leaves out that batch if the mirror lacks the rest', { filter_subject: 'orders.eu' }, []],
    ] as const)
      it(`${outcome}, for a ${state} stream`, async () => {
        await site.create({ allow_atomic: true });
        await site.addMirror({}, link);
        await site.publish(['saved']);
        await storeParts(1, 2);
        await site.backUpOrders();
        await storeParts(3, 4);
        await site.awaitMirror(await site.publish(['later']));
        await lose();
        const output = await site.repair();
        assert.deepEqual(await site.payloads(), ['saved', ...parts, 'later']);
        assert.equal(output.includes('the whole batch is left out'), parts.length === 0);
        await site.assertLossClosed();
      });
});
