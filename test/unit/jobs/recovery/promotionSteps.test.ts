import assert from 'node:assert/strict';
import { failBackSteps, promotionSteps } from '../../../../src/engine/jobs/recovery/promotionSteps';
import { decidePromotion } from '../../../../src/engine/jobs/promote/promotion';
import type { GuidedStep, SeenMirror } from '../../../../src/engine/results/recoveryResults';

const lost: SeenMirror = {
  name: 'COPY',
  serverVersion: '2.15.2',
  origin: 'ORDERS',
  originIs: 'lost',
  lag: 0,
  lastSeq: '10',
  mirror: { name: 'ORDERS' },
  isDirect: false,
  subjects: ['orders.>'],
  subjectsAreKnown: false,
};
const external = { name: 'ORDERS', external: { api: '$JS.home.API', deliver: '' } };
const elsewhere: SeenMirror = { ...lost, name: 'ORDERS', originIs: 'elsewhere', hearsOrigin: false, mirror: external };
const commandsOf = (steps: readonly GuidedStep[]) => steps.flatMap(({ command }) => (command ? [command] : []));
const texts = (steps: readonly GuidedStep[]) => steps.map(({ text, why }) => `${text} ${why}`).join('\n');

describe('promotionSteps', () => {
  it("starts with recovering the origin's servers and ends with a backup", () => {
    const steps = promotionSteps({ ...lost, lag: 3 }, 'ORDERS');
    assert.match(steps[0]?.text ?? '', /^If the disks are intact, start the servers of ORDERS/);
    assert.match(steps[0]?.why ?? '', /is missing at least 3 messages/);
    const part = promotionSteps({ ...lost, mirror: { name: 'ORDERS', filter_subject: 'orders.new' } }, 'ORDERS');
    assert.match(part[0]?.why ?? '', /is missing the messages that its configuration excludes/);
    assert.deepEqual(commandsOf(steps), [
      { id: 'promoteMirror', options: { stream: 'COPY', as: 'ORDERS' } },
      { id: 'restoreConfiguration', options: { streams: ['ORDERS'], updateStreams: true } },
      { id: 'backupStream', options: { streams: ['ORDERS'] } },
    ]);
  });

  it('describes the consequences of copying or promoting in place for the server version', () => {
    const copied = (serverVersion: string) => texts(promotionSteps({ ...lost, serverVersion }, 'ORDERS'));
    assert.match(copied('2.15.2'), /copy all its messages again/);
    assert.doesNotMatch(copied('2.14.9'), /copy all its messages again/);
    const changed = (serverVersion: string) => texts(promotionSteps({ ...elsewhere, serverVersion }, 'ORDERS'));
    assert.match(changed('2.12.0'), /immediate, regardless of the stream's size/);
    assert.match(changed('2.11.17'), /nats-server 2.11.17 cannot promote a mirror in place/);
    assert.match(texts(promotionSteps(lost, 'COPY')), /opt_start_seq to 11/);
  });

  it('returns no commands while the origin is available', () => {
    assert.deepEqual(commandsOf(promotionSteps({ ...lost, originIs: 'there' }, 'ORDERS')), []);
  });
});

describe('failBackSteps', () => {
  it('requires no action if the stream was recovered under its original name', () => {
    assert.match(texts(failBackSteps(lost, 'ORDERS')), /^No action is needed: ORDERS exists/);
  });

  it('releases the subjects before copying within an account', () => {
    assert.deepEqual(
      commandsOf(failBackSteps(lost, 'COPY')).map(({ id }) => id),
      ['changeStreams', 'copyStream', 'copyStream'],
    );
  });

  it('replaces a remote origin and recreates the mirror with its original mirror configuration', () => {
    const [home, mirror] = commandsOf(failBackSteps(elsewhere, 'ORDERS'));
    assert.deepEqual(home?.options, { streams: ['ORDERS'], renameTo: 'ORDERS', existing: 'replace' });
    const config = { subjects: null, mirror: external };
    assert.deepEqual(mirror?.options, { ...home?.options, config });
  });
});

describe('decidePromotion', () => {
  const decide = (seen: SeenMirror, as: string, serverVersion: string, confirmed = ['ORDERS', 'COPY']) =>
    decidePromotion({ ...seen, serverVersion }, { as, confirmed });
  const fails = (code: string, option?: string) => (error: { code: string; option?: string }) =>
    error.code === code && error.option === option;

  it('updates the mirror in place if the server supports it, and otherwise copies it', () => {
    assert.deepEqual(decide(lost, 'COPY', '2.12.0'), { way: 'update', subjects: ['orders.>'] });
    assert.deepEqual(decide({ ...lost, isDirect: true }, 'ORDERS', '2.15.2'), {
      way: 'copy',
      restore: {
        renameTo: { COPY: 'ORDERS' },
        existing: 'replace',
        overrides: { config: { mirror: null, mirror_direct: null, allow_direct: true, subjects: ['orders.>'] } },
        cleanUp: ['ORDERS'],
      },
    });
    const inPlace = decide(elsewhere, 'ORDERS', '2.11.17');
    assert.ok(inPlace.way === 'copy' && inPlace.restore.existing === 'replace' && !('renameTo' in inPlace.restore));
  });

  it('does not replace a stream unless that was requested', () => {
    const copied = decide({ ...lost, originIs: 'gone' }, 'ORDERS', '2.15.2', []);
    assert.ok(copied.way === 'copy' && copied.restore.existing === 'fail');
    assert.throws(() => decide(lost, 'THIRD', '2.15.2'), fails('invalidOption', 'as'));
  });

  it('rejects a promotion that is unnecessary, would lose data or is not confirmed', () => {
    const rejected =
      (seen: Partial<SeenMirror>, as = 'COPY', version = '2.15.2', confirmed?: string[]) =>
      () =>
        decide({ ...lost, ...seen }, as, version, confirmed);
    assert.throws(rejected({ originIs: 'there' }), fails('streamExists', 'stream'));
    assert.throws(rejected({ originIs: 'elsewhere', hearsOrigin: true, lag: 1 }), fails('changedMeanwhile'));
    assert.throws(rejected({ subjects: [] }), fails('invalidOption', 'subjects'));
    assert.throws(rejected({}, 'COPY', '2.11.17'), fails('notSupported', 'as'));
    assert.throws(rejected({}, 'ORDERS', '2.15.2', []), fails('confirmationRequired', 'confirm'));
    assert.throws(rejected({}, 'COPY', '2.15.2', ['ORDERS']), fails('confirmationRequired', 'confirm'));
  });
});
