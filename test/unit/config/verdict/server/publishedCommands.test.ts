import assert from 'node:assert/strict';
import {
  findConsumerCommand,
  findStreamCommand,
} from '../../../../../src/engine/config/verdict/server/publishedCommands';
import type { JsonObject } from '../../../../../src/engine/model';

const deleteStreamSubject = '$JS.API.STREAM.DELETE.VICTIM';

describe('detection of commands that a configuration would publish', () => {
  const findCommand = (config: JsonObject, apiPrefix = '$JS.API') => {
    const command = findStreamCommand({ name: 'S', subjects: ['orders.>'], ...config }, apiPrefix);
    return command && [command.field, command.subject, ...(command.byMessages ? ['by messages'] : [])];
  };
  const republish = (dest: string, src = '>') => ({ republish: { src, dest } });
  const sources = (overrides: JsonObject = {}) => ({ sources: [{ name: 'O', ...overrides }] });

  it('finds a command subject in every destination field', () => {
    const external = (field: string) => sources({ external: { api: '$JS.hub.API', [field]: deleteStreamSubject } });
    const transform = { subject_transforms: [{ src: '>', dest: deleteStreamSubject }] };
    assert.deepEqual(findCommand(republish(deleteStreamSubject)), ['republish.dest', deleteStreamSubject]);
    assert.deepEqual(findCommand({ subject_transform: { src: '>', dest: deleteStreamSubject } }), [
      'subject_transform.dest',
      deleteStreamSubject,
    ]);
    assert.deepEqual(findCommand(sources(transform)), ['subject_transforms.dest', deleteStreamSubject]);
    assert.deepEqual(findCommand({ mirror: { name: 'O', ...transform } }), [
      'subject_transforms.dest',
      deleteStreamSubject,
    ]);
    assert.deepEqual(findCommand(external('api')), ['external.api', deleteStreamSubject]);
    assert.deepEqual(findCommand(external('deliver')), ['external.deliver', deleteStreamSubject]);
    assert.equal(
      findConsumerCommand({ deliver_subject: deleteStreamSubject }, '$JS.API')?.subject,
      deleteStreamSubject,
    );
  });

  it('finds commands that use wildcards, mapping functions, domains, acknowledgments, API prefixes or case variants of a key', () => {
    assert.deepEqual(findCommand(republish('$JS.>')), ['republish.dest', '$JS.>']);
    assert.deepEqual(findCommand(republish('$JS.{{Wildcard(1)}}.STREAM.$2.V')), ['republish.dest', '$JS.*.STREAM.*.V']);
    assert.deepEqual(findCommand(republish('$JS.{{split(1,-)}}')), ['republish.dest', '$JS.>']);
    assert.ok(findCommand(republish('$JS.hub.API.STREAM.PURGE.V')));
    assert.ok(findCommand(republish('$JS.ACK.V.C.1.1.1.1.0')));
    assert.ok(findCommand(republish('theirs.STREAM.DELETE.V'), 'theirs'));
    assert.ok(findCommand({ Republiſh: { DEST: deleteStreamSubject } }));
    assert.ok(findConsumerCommand({ Deliver_Subject: deleteStreamSubject }, '$JS.API'));
  });

  it('flags a republish that publishes commands only for certain incoming messages', () => {
    assert.deepEqual(findCommand({ ...republish('>'), ...sources() }), ['republish.dest', '>', 'by messages']);
    assert.deepEqual(findCommand({ ...republish(''), ...sources() }), ['republish.dest', '>', 'by messages']);
    assert.deepEqual(findCommand(republish('$1.$2.>', '*.*.>')), ['republish.dest', '*.*.>', 'by messages']);
    assert.deepEqual(findCommand({ ...republish('>'), subjects: ['$JS.API.>'] }), [
      'republish.dest',
      '>',
      'by messages',
    ]);
  });

  it('reports nothing for harmless configurations', () => {
    const external = { api: '$JS.hub.API', deliver: 'from.hub' };
    assert.equal(findCommand({}), undefined);
    assert.equal(
      findCommand({ republısh: { dest: deleteStreamSubject } }),
      undefined,
      'a field that is unknown to servers',
    );
    assert.equal(findCommand({ ...sources({ external }), ...republish('copy.>') }), undefined);
    assert.equal(findCommand(republish('>')), undefined);
    assert.equal(findCommand(republish('{{wildcard(1)}}.orders', 'orders.*')), undefined);
    assert.equal(findConsumerCommand({ durable_name: 'C' }, '$JS.API'), undefined);
    assert.equal(findConsumerCommand({ deliver_subject: 'orders.new' }, '$JS.API'), undefined);
  });
});
