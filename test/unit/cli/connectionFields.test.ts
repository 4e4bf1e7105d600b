import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { findIgnoredCredentials, mergeConnectionFields } from '../../../src/cli/connectionFields';

describe('mergeConnectionFields', () => {
  const context = { url: 'nats://u:p@context', user: 'joe', password: 'secret', cert: '/c', key: '/k', ca: '/ca' };

  it('keeps no credentials of a context for an address from a flag', () => {
    const everything = { ...context, token: 't', creds: '/c', nkey: '/n', user_jwt: 'j', user_seed: 's', nsc: 'o/a/u' };
    assert.deepEqual(mergeConnectionFields({ server: 'flag' }, everything, {}), { url: 'flag', ca: '/ca' });
  });

  it("replaces all of a context's credentials with those from flags", () => {
    const { user, password, creds } = mergeConnectionFields({ creds: 'my.creds' }, context, {});
    assert.deepEqual([user, password, creds], [undefined, undefined, resolve('my.creds')]);
  });

  it('prefers a context to variables', () => {
    assert.deepEqual(
      mergeConnectionFields({}, context, { NATS_USER: 'ann', NATS_PASSWORD: 'x', NATS_CA: '/other' }),
      context,
    );
  });

  it('completes a context from variables, unless they belong to another address', () => {
    const variables = { NATS_USER: 'ann', NATS_PASSWORD: 'x' };
    assert.deepEqual(mergeConnectionFields({}, { url: 'context' }, variables), {
      url: 'context',
      user: 'ann',
      password: 'x',
    });
    assert.deepEqual(mergeConnectionFields({}, { url: 'context' }, { ...variables, NATS_URL: 'other' }), {
      url: 'context',
    });
  });

  it("does not send a context's credentials through a proxy from a variable", () => {
    assert.deepEqual(mergeConnectionFields({}, { url: 'context' }, { NATS_SOCKS_PROXY: 'proxy', NATS_CA: '/ca' }), {
      url: 'context',
    });
  });

  it('combines a user from a flag with a password from a variable', () => {
    const fields = mergeConnectionFields({ user: 'ann' }, undefined, { NATS_URL: 'url', NATS_PASSWORD: 'x' });
    assert.deepEqual(fields, { url: 'url', user: 'ann', password: 'x' });
  });

  it('keeps only a credentials file next to a token', () => {
    const saved = { url: 'u', user: 'a', password: 'p', creds: '/c', nkey: '/n', user_jwt: 'j', user_seed: 's' };
    const expected = { url: 'u', creds: '/c', token: 't' };
    assert.deepEqual(mergeConnectionFields({ token: 't' }, saved, {}), expected);
    assert.equal(mergeConnectionFields({ 'token-file': '/t' }, saved, {}).creds, '/c');
    const env = { NATS_URL: 'u', NATS_CREDS: 'env://C', NATS_USER: 'a' };
    assert.deepEqual(mergeConnectionFields({ token: 't' }, undefined, env), { ...expected, creds: 'env://C' });
  });

  it("drops the context's credentials file if a token comes with another user or address", () => {
    for (const flags of [{ nkey: '/n' }, { server: 'other' }])
      assert.equal(mergeConnectionFields({ ...flags, token: 't' }, { url: 'u', creds: '/c' }, {}).creds, undefined);
  });

  it('treats a user without a password as a token', () => {
    assert.equal(mergeConnectionFields({ server: 'url', user: 't0ken' }, undefined, {}).token, 't0ken');
  });

  it('rejects a password that is specified twice', () => {
    const flags = { password: 'a', 'password-file': 'b' };
    assert.throws(() => mergeConnectionFields(flags, context, {}), { code: 'invalidOption' });
  });
});

describe('findIgnoredCredentials', () => {
  const joe = { url: 'context', user: 'joe', password: 'secret' };
  const ann = { NATS_USER: 'ann', NATS_PASSWORD: 'x' };
  const find = (...[flags, context, env]: Parameters<typeof mergeConnectionFields>) =>
    findIgnoredCredentials(flags, mergeConnectionFields(flags, context, env), env);

  it('names the variables that a context overrides', () => {
    assert.deepEqual(find({}, joe, ann), ['NATS_USER', 'NATS_PASSWORD']);
    assert.deepEqual(find({}, { creds: '/a' }, { NATS_CREDS: '/b' }), ['NATS_CREDS']);
    assert.deepEqual(find({}, { cert: '/a', key: '/k' }, { NATS_CERT: '/b' }), ['NATS_CERT']);
    assert.deepEqual(find({}, { url: 'context' }, { NATS_URL: 'other', NATS_TOKEN: 't' }), ['NATS_TOKEN']);
  });

  it('omits the variables whose value is used', () => {
    assert.deepEqual(find({}, joe, { NATS_USER: 'joe', NATS_PASSWORD: 'secret' }), []);
    assert.deepEqual(find({}, { ...joe, password: 'env://NATS_PASSWORD' }, { NATS_PASSWORD: 'x' }), []);
    assert.deepEqual(find({}, { url: 'context' }, { NATS_USER: 'token' }), []);
    assert.deepEqual(find({ server: 'flag' }, joe, ann), []);
  });

  it('omits the variables that a flag overrides', () => assert.deepEqual(find({ creds: '/c' }, joe, ann), []));
});
