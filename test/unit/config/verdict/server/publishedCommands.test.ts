import assert from 'node:assert/strict';
import {
  findConsumerCommand,
  findStreamCommand,
} from '../../../../../src/engine/config/verdict/server/publishedCommands';
import type { JsonObject } from '../../../../../src/engine/model';

const victim = '$JS.API.STREAM.DELETE.VICTIM';

describe('detection of commands that a configuration would publish', () => {
  const found = (config: JsonObject, apiPrefix = '$JS.API') => {
    const command = findStreamCommand({ name: 'S', subjects: ['orders.>'], ...config }, apiPrefix);
    return command && [command.field, command.subject, ...(command.byMessages ? ['by messages'] : [])];
  };
  const republish = (dest: string, src = '>') => ({ republish: { src, dest } });
  const sources = (overrides: JsonObject = {}) => ({ sources: [{ name: 'O', ...overrides }] });

  it('finds a command subject in every destination field', () => {
    const external = (field: string) => sources({ external: { api: '$JS.hub.API', [field]: victim } });
    const transform = { subject_transforms: [{ src: '>', dest: victim }] };
    assert.deepEqual(found(republish(victim)), ['republish.dest', victim]);
    assert.deepEqual(found({ subject_transform: { src: '>', dest: victim } }), ['subject_transform.dest', victim]);
    assert.deepEqual(found(sources(transform)), ['subject_transforms.dest', victim]);
    assert.deepEqual(found({ mirror: { name: 'O', ...transform } }), ['subject_transforms.dest', victim]);
    assert.deepEqual(found(external('api')), ['external.api', victim]);
    assert.deepEqual(found(external('deliver')), ['external.deliver', victim]);
    assert.equal(findConsumerCommand({ deliver_subject: victim }, '$JS.API')?.subject, victim);
  });

  it('finds commands that use wildcards, mapping functions, domains, acknowledgments, API prefixes or case variants of a key', () => {
    assert.deepEqual(found(republish('$JS.>')), ['republish.dest', '$JS.>']);
    assert.deepEqual(found(republish('$JS.{{Wildcard(1)}}.STREAM.$2.V')), ['republish.dest', '$JS.*.STREAM.*.V']);
    assert.deepEqual(found(republish('$JS.{{split(1,-)}}')), ['republish.dest', '$JS.>']);
    assert.ok(found(republish('$JS.hub.API.STREAM.PURGE.V')));
    assert.ok(found(republish('$JS.ACK.V.C.1.1.1.1.0')));
    assert.ok(found(republish('theirs.STREAM.DELETE.V'), 'theirs'));
    assert.ok(found({ Republiſh: { DEST: victim } }));
    assert.ok(findConsumerCommand({ Deliver_Subject: victim }, '$JS.API'));
  });

  it('flags a republish that publishes commands only for certain incoming messages', () => {
    assert.deepEqual(found({ ...republish('>'), ...sources() }), ['republish.dest', '>', 'by messages']);
    assert.deepEqual(found({ ...republish(''), ...sources() }), ['republish.dest', '>', 'by messages']);
    assert.deepEqual(found(republish('$1.$2.>', '*.*.>')), ['republish.dest', '*.*.>', 'by messages']);
    assert.deepEqual(found({ ...republish('>'), subjects: ['$JS.API.>'] }), ['republish.dest', '>', 'by messages']);
  });

  it('reports nothing for harmless configurations', () => {
    const external = { api: '$JS.hub.API', deliver: 'from.hub' };
    assert.equal(found({}), undefined);
    assert.equal(found({ republısh: { dest: victim } }), undefined, 'a field that is unknown to servers');
    assert.equal(found({ ...sources({ external }), ...republish('copy.>') }), undefined);
    assert.equal(found(republish('>')), undefined);
    assert.equal(found(republish('{{wildcard(1)}}.orders', 'orders.*')), undefined);
    assert.equal(findConsumerCommand({ durable_name: 'C' }, '$JS.API'), undefined);
    assert.equal(findConsumerCommand({ deliver_subject: 'orders.new' }, '$JS.API'), undefined);
  });
});
