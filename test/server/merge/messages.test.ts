import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { parseNextSequence } from '../../../src/engine/jobs/restore/rewrite/nextSequence';
import { readPayloads } from '../../support/engine/replaceRun';
import { numbered, useMergeSite } from '../../support/engine/useMergeSite';
import { eventually } from '../../support/eventually';
import { eachServerTiered } from '../../support/servers/eachServer';

const older = numbered('old', 20);
const newer = numbered('new', 7);

eachServerTiered('the messages of a merged stream', (server) => {
  const site = useMergeSite(() => server().url);
  const backUpOlder = async (config = {}) => {
    await site.create(config);
    await site.publish(older);
    return await site.backUp();
  };
  const read = async (seq: number) => {
    const message = await site.jsm().streams.getMessage('ORDERS', { seq });
    return [message.string(), message.timestamp, message.header.get('Trace')];
  };

  it('keep their sequences, times and headers after a purge, even if they arrive after the plan @quick', async () => {
    const backup = await backUpOlder();
    const first = await read(1);
    await site.purge(16);
    await site.jsm().streams.update('ORDERS', { description: 'live' });
    const { warnings, run } = await site.plan(backup);
    assert.match(warnings.map(textOfWarning)[0] ?? '', /return: 1 to 15\. .*deleted on purpose/);
    await site.publish(newer);
    const last = await read(27);
    const { compared, merged } = await run();
    assert.deepEqual([compared, merged?.returned, merged?.kept], ['equal', 15, 12]);
    assert.deepEqual(await site.payloads(), [...older, ...newer]);
    assert.deepEqual([await read(1), await read(27)], [first, last]);
    assert.equal((await site.jsm().streams.info('ORDERS')).config.description, 'live');
    await site.assertNothingToMerge(backup);
  });

  for (const [next, by] of [
    ['auto', 20],
    ['1001', 1000],
  ] as const) {
    it(`are renumbered after a recreation, with the next sequence ${next}`, async () => {
      const backup = await backUpOlder();
      await site.recreate();
      await site.publish(newer);
      const first = await read(1);
      const { renumbered, savedIn } = await site.merge(backup, { nextSequence: parseNextSequence(next) });
      assert.deepEqual(renumbered, { messages: 7, by });
      assert.deepEqual(await site.payloads(), [...older, ...newer]);
      assert.deepEqual(await read(by + 1), first);
      assert.equal(await site.publish(['next']), by + 8);
      for (const source of [backup, savedIn]) await site.assertNothingToMerge(source);
    });
  }

  it('follow the live ones if they come from the safety backup of a replace', async () => {
    const backup = await backUpOlder();
    await site.recreate();
    await site.publish(newer);
    const safety = (await (await site.plan(backup, { existing: 'replace' })).run()).replaced?.savedIn ?? '';
    await site.publish(['latest']);
    assert.equal((await site.merge(safety)).appendedAt, '22');
    assert.deepEqual(await site.payloads(), [...older, 'latest', ...newer]);
    await site.assertNothingToMerge(safety);
  });

  it('are limited by a filter, which never applies to the live ones', async () => {
    await site.create();
    for (const [index, payload] of older.entries())
      await site.publish([payload], index % 2 ? 'orders.us' : 'orders.eu');
    const backup = await site.backUp();
    await site.purge();
    await site.publish(newer);
    const { omitted } = await site.merge(backup, { filter: { until: { seq: 5n }, subjects: ['orders.us'] } });
    assert.equal(omitted.filtered, 18);
    assert.deepEqual(await site.payloads(), ['old2', 'old4', ...newer]);
    await site.merge(backup);
    assert.deepEqual(await site.payloads(), [...older, ...newer]);
  });

  for (const config of [{ max_msgs: 22 }, { max_msgs_per_subject: 22 }]) {
    it(`lack the oldest ones under an unchanged ${Object.keys(config).join()}`, async () => {
      const backup = await backUpOlder(config);
      await site.purge();
      await site.publish(newer);
      assert.equal((await site.merge(backup)).returned, 15);
      assert.deepEqual(await site.payloads(), [...older.slice(5), ...newer]);
      await site.assertNothingToMerge(backup);
    });
  }

  it('lack those that a newer rollup has replaced', async () => {
    await site.create({ allow_rollup_hdrs: true });
    await site.publish(older);
    await site.publish(['other'], 'orders.us');
    const backup = await site.backUp();
    await site.purge();
    await site.publish(['total'], 'orders.eu', { 'Nats-Rollup': 'sub' });
    assert.equal((await site.merge(backup)).omitted.superseded, 20);
    assert.deepEqual(await site.payloads(), ['other', 'total']);
  });

  it('are exact across several blocks of both archives', async () => {
    await site.create();
    const payloads = numbered('', 500).map((prefix) => prefix + randomBytes(60_000).toString('base64'));
    for (const payload of payloads.slice(0, 450)) await site.publish([payload]);
    const backup = await site.backUp();
    await site.purge(230);
    await site.jsm().streams.deleteMessage('ORDERS', 440);
    for (const payload of payloads.slice(450)) await site.publish([payload]);
    assert.equal((await site.merge(backup)).returned, 230);
    assert.deepEqual(
      (await site.payloads()).map((payload) => payloads.indexOf(payload)),
      [...payloads.keys()],
    );
  });

  it('are not copied again by a mirror or a sourcing stream', async () => {
    const backup = await backUpOlder();
    await site.jsm().streams.add({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
    await site.jsm().streams.add({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    const awaitCopies = async (expected: string[]) => {
      for (const name of ['MIRROR', 'ALL'])
        await eventually(async () => assert.deepEqual(await readPayloads(server().url, name), expected));
    };
    await awaitCopies(older);
    await site.purge();
    await site.merge(backup);
    await site.publish(newer);
    await awaitCopies([...older, ...newer]);
  });

  it('stay in memory', async function () {
    if (!server().version.startsWith('2.15')) this.skip();
    const backup = await backUpOlder({ storage: 'memory' });
    await site.recreate({ storage: 'memory' });
    await site.publish(newer);
    await site.merge(backup);
    assert.deepEqual(await site.payloads(), [...older, ...newer]);
    assert.equal((await site.jsm().streams.info('ORDERS')).config.storage, 'memory');
  });
});
