import assert from 'node:assert/strict';
import { useMergeSite } from '../../support/engine/useMergeSite';
import { eachServerTiered } from '../../support/servers/eachServer';

eachServerTiered('an acknowledgment that arrives after a merge has renumbered its queue', (server) => {
  const site = useMergeSite(() => server().url);

  it('removes the job that another worker holds, as the plan and the manual state', async () => {
    await site.create({ retention: 'workqueue' });
    await site.addConsumer('worker');
    await site.publish(['saved']);
    const source = await site.backUp();
    await site.recreate({ retention: 'workqueue' });
    await site.addConsumer('worker');
    await site.publish(['live']);
    const take = async () => await (await site.js().consumers.get('ORDERS', 'worker')).next();
    const slow = await take();

    const { warnings } = await site.merge(source);
    assert.match(warnings, /would apply to another message, so first stop any slow clients of these consumers: worker/);
    assert.equal((await take())?.string(), 'saved');
    await slow?.ackAck();
    assert.deepEqual(await site.payloads(), ['live']);
  });
});
