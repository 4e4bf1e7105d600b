import assert from 'node:assert/strict';
import { buildFailbackSteps, buildPromotionSteps } from '../../../../src/engine/jobs/recovery/risks/promotionSteps';
import {
  decidePromotion,
  listPromotedNameChoices,
  withPromotionWarnings,
} from '../../../../src/engine/jobs/recovery/promote/promotion';
import type { RestoreResult } from '../../../../src/engine/results/runResults';
import type { GuidedStep, SeenMirror } from '../../../../src/engine/results/recoveryResults';

const mirrorOfLostOrigin: SeenMirror = {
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
const mirrorOfRemoteOrigin: SeenMirror = {
  ...mirrorOfLostOrigin,
  name: 'ORDERS',
  originIs: 'elsewhere',
  hearsOrigin: false,
  mirror: external,
};
const commandsOf = (steps: readonly GuidedStep[]) => steps.flatMap(({ command }) => (command ? [command] : []));
const joinStepTexts = (steps: readonly GuidedStep[]) => steps.map(({ text, why }) => `${text} ${why}`).join('\n');

describe('buildPromotionSteps', () => {
  it("starts with recovering the origin's servers and ends with a backup", () => {
    const steps = buildPromotionSteps({ ...mirrorOfLostOrigin, lag: 3 }, 'ORDERS');
    assert.match(steps[0]?.text ?? '', /^If the disks are intact, start the servers of ORDERS/);
    assert.match(steps[0]?.why ?? '', /is missing at least 3 messages/);
    const filteredMirrorSteps = buildPromotionSteps(
      { ...mirrorOfLostOrigin, mirror: { name: 'ORDERS', filter_subject: 'orders.new' } },
      'ORDERS',
    );
    assert.match(filteredMirrorSteps[0]?.why ?? '', /is missing the messages that its configuration excludes/);
    assert.deepEqual(commandsOf(steps), [
      { id: 'promoteMirror', options: { stream: 'COPY', as: 'ORDERS' } },
      { id: 'restoreConfiguration', options: { streams: ['ORDERS'], updateStreams: true } },
      { id: 'backupStream', options: { streams: ['ORDERS'] } },
    ]);
  });

  it('describes the consequences of promoting in place for the server version', () => {
    const describeInPlacePromotion = (serverVersion: string) =>
      joinStepTexts(buildPromotionSteps({ ...mirrorOfRemoteOrigin, serverVersion }, 'ORDERS'));
    assert.match(describeInPlacePromotion('2.12.0'), /immediate, regardless of the stream's size/);
    assert.match(describeInPlacePromotion('2.11.17'), /nats-server 2.11.17 cannot promote a mirror in place/);
    assert.match(joinStepTexts(buildPromotionSteps(mirrorOfLostOrigin, 'COPY')), /opt_start_seq to 11/);
  });

  it('returns no commands while the origin is available', () => {
    assert.deepEqual(commandsOf(buildPromotionSteps({ ...mirrorOfLostOrigin, originIs: 'there' }, 'ORDERS')), []);
  });
});

describe('buildFailbackSteps', () => {
  it('requires no action if the stream was recovered under its original name', () => {
    assert.match(
      joinStepTexts(buildFailbackSteps(mirrorOfLostOrigin, 'ORDERS')),
      /^No action is needed: ORDERS exists/,
    );
  });

  it('changes the promoted stream before copying it back if the origin is in the same account', () => {
    assert.deepEqual(
      commandsOf(buildFailbackSteps(mirrorOfLostOrigin, 'COPY')).map(({ id }) => id),
      ['changeStreams', 'copyStream', 'copyStream'],
    );
  });

  it('replaces a remote origin and recreates the mirror with its original mirror configuration', () => {
    const [restoreCommand, mirror] = commandsOf(buildFailbackSteps(mirrorOfRemoteOrigin, 'ORDERS'));
    assert.deepEqual(restoreCommand?.options, {
      streams: ['ORDERS'],
      renameTo: 'ORDERS',
      existing: 'replace',
    });
    const config = { subjects: null, mirror: external };
    assert.deepEqual(mirror?.options, { streams: ['ORDERS'], renameTo: 'ORDERS', existing: 'replace', config });
  });
});

describe('decidePromotion', () => {
  const decide = (seen: SeenMirror, as: string, serverVersion: string, confirmed = ['ORDERS', 'COPY']) =>
    decidePromotion({ ...seen, serverVersion }, { as, confirmed });
  const isErrorWith = (code: string, option?: string) => (error: { code: string; option?: string }) =>
    error.code === code && error.option === option;

  it('updates the mirror in place if the server supports it, and otherwise copies it', () => {
    assert.deepEqual(decide(mirrorOfLostOrigin, 'COPY', '2.12.0'), { way: 'update', subjects: ['orders.>'] });
    assert.deepEqual(decide({ ...mirrorOfLostOrigin, isDirect: true }, 'ORDERS', '2.15.2'), {
      way: 'copy',
      restore: {
        renameTo: { COPY: 'ORDERS' },
        existing: 'replace',
        overrides: { config: { mirror: null, mirror_direct: null, allow_direct: true, subjects: ['orders.>'] } },
        confirmedDeletions: ['ORDERS'],
      },
    });
    const inPlace = decide(mirrorOfRemoteOrigin, 'ORDERS', '2.11.17');
    assert.ok(inPlace.way === 'copy' && inPlace.restore.existing === 'replace' && !('renameTo' in inPlace.restore));
  });

  it('does not replace a stream unless that was requested', () => {
    const copied = decide({ ...mirrorOfLostOrigin, originIs: 'gone' }, 'ORDERS', '2.15.2', []);
    assert.ok(copied.way === 'copy' && copied.restore.existing === 'fail');
    assert.throws(() => decide(mirrorOfLostOrigin, 'THIRD', '2.15.2'), isErrorWith('invalidOption', 'as'));
  });

  it('rejects a promotion that is unnecessary, would lose data or is not confirmed', () => {
    const deferDecision =
      (seen: Partial<SeenMirror>, as = 'COPY', version = '2.15.2', confirmed?: string[]) =>
      () =>
        decide({ ...mirrorOfLostOrigin, ...seen }, as, version, confirmed);
    assert.throws(deferDecision({ originIs: 'there' }), isErrorWith('streamExists', 'stream'));
    assert.throws(deferDecision({ originIs: 'elsewhere', hearsOrigin: true, lag: 1 }), isErrorWith('changedMeanwhile'));
    assert.throws(deferDecision({ subjects: [] }), isErrorWith('invalidOption', 'subjects'));
    assert.throws(deferDecision({}, 'COPY', '2.11.17'), isErrorWith('notSupported', 'as'));
    assert.throws(deferDecision({}, 'ORDERS', '2.15.2', []), isErrorWith('confirmationRequired', 'confirm'));
    assert.throws(deferDecision({}, 'COPY', '2.15.2', ['ORDERS']), isErrorWith('confirmationRequired', 'confirm'));
  });
});

describe("promotion of a bucket's mirror", () => {
  const bucketMirror = (origin: string, name: string, mirror = {}) => ({ ...mirrorOfLostOrigin, name, origin, mirror });

  it("offers only the origin's name, which the subjects of the messages contain", () => {
    assert.deepEqual(listPromotedNameChoices(bucketMirror('KV_a', 'KV_b')), ['KV_a']);
    assert.deepEqual(listPromotedNameChoices(bucketMirror('OBJ_a', 'STANDBY')), ['OBJ_a']);
    assert.deepEqual(listPromotedNameChoices(mirrorOfLostOrigin), ['ORDERS', 'COPY']);
  });

  it("offers only the mirror's name if the mirror transforms the subjects to its own", () => {
    const transforming = { subject_transforms: [{ src: '$KV.a.>', dest: '$KV.b.>' }] };
    assert.deepEqual(listPromotedNameChoices(bucketMirror('KV_a', 'KV_b', transforming)), ['KV_b']);
  });

  it('still lets a program choose the other name, and warns in the result', () => {
    const mirror = bucketMirror('KV_a', 'KV_b');
    assert.equal(decidePromotion(mirror, { as: 'KV_b', confirmed: ['KV_a', 'KV_b'] }).way, 'update');
    const warningsFor = (as: string) =>
      withPromotionWarnings({ streams: [{}] } as RestoreResult, mirror, as).streams[0]?.warnings;
    assert.match(warningsFor('KV_b')?.join() ?? '', /^Clients cannot use KV_b as a bucket/);
    assert.equal(warningsFor('KV_a'), undefined);
  });
});
