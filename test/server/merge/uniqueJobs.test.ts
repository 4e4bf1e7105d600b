import assert from 'node:assert/strict';
import { useLossSite } from '../../support/cli/useLossSite';
import { useMergeSite } from '../../support/engine/useMergeSite';
import { eachServerTiered } from '../../support/servers/eachServer';
import { newestVersion } from '../../support/servers/tools';
import { createNumberedStream } from '../../support/streams/consumerClients';

eachServerTiered('the merge of a queue that rejects further jobs for a subject', (server) => {
  const site = useMergeSite(() => server().url);

  async function loseAndSubmitAgain(limit: number): Promise<string> {
    const config = {
      retention: 'workqueue',
      discard: 'new',
      discard_new_per_subject: true,
      max_msgs_per_subject: limit,
    };
    await site.create(config);
    for (const subject of ['a', 'b', 'c'])
      await site.publish(Array<string>(limit).fill(`saved ${subject}`), `orders.${subject}`);
    const source = await site.backUp();
    await site.recreate(config);
    await site.publish(['live b'], 'orders.b');
    return source;
  }

  it('keeps a job that was submitted again, and brings back the others @quick', async () => {
    const { returned, omitted, warnings } = await site.merge(await loseAndSubmitAgain(1));
    assert.deepEqual([returned, omitted.superseded], [2, 1]);
    assert.match(warnings, /leaves out 1 message that a newer one supersedes/);
    assert.deepEqual(await site.payloads(), ['saved a', 'saved c', 'live b']);
  });

  it('is refused if a subject can have several jobs, because one of them would be lost', async () => {
    const { error } = await site.plan(await loseAndSubmitAgain(2));
    assert.match(error?.message ?? '', /max_msgs_per_subject of 2 is too low/);
  });
});

describe('the repair of a queue in which a job was submitted again', () => {
  const site = useLossSite();

  it('leaves no partial loss, whose repair would repeat the finished jobs', async () => {
    const config = { retention: 'workqueue', discard: 'new', discard_new_per_subject: true, max_msgs_per_subject: 1 };
    await site.startServer({ version: newestVersion });
    await createNumberedStream(site.url(), 'JOBS', 2, config);
    await site.run(0, 'backup');
    await site.wipe();
    await createNumberedStream(site.url(), 'JOBS', 1, config);
    await site.run(0, 'repair', '--yes', '--confirm', '*');
    await site.run(0, 'backup');
    assert.doesNotMatch(await site.print(0, 'status'), /lost messages|jetstream-backup (repair|restore)/);
  });
});
