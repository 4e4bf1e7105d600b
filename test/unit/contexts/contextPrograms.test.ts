import assert from 'node:assert/strict';
import type { ContextFile } from '../../../src/engine/contexts/contextFile';
import { listCredentialCommands } from '../../../src/engine/contexts/listCredentialCommands';

describe('listCredentialCommands', () => {
  const casesWithoutPrograms: [title: string, file: ContextFile][] = [
    ['paths and other schemes', { creds: '/home/joe/joe.creds', token: 'env://TOKEN' }],
    ['a password that begins like a reference', { user: 'joe', password: 'op:hunter2', token: 'nsc:hunter2' }],
    ['a secret in the nsc field', { nsc: 'hunter2' }],
    ['fields that are not read', { user: 'joe', password: 'x', creds: 'op://vault/nats/creds' }],
  ];
  for (const [title, file] of casesWithoutPrograms)
    it(`returns no commands for ${title}`, () => assert.deepEqual(listCredentialCommands(file), []));

  it('lists each command once, even if several fields refer to it', () => {
    const file = { creds: 'nsc://op/acc/user', nsc: 'op/acc/user', token: 'op://vault/nats/token' };
    assert.deepEqual(listCredentialCommands(file), [
      'op read op://vault/nats/token',
      'nsc generate profile nsc://op/acc/user',
    ]);
  });

  it('lists a program referenced through a variable, which would otherwise run without consent', () => {
    const env = { CREDS: 'op://vault/nats/creds' };
    assert.deepEqual(listCredentialCommands({ creds: '$CREDS' }, { env }), ['op read op://vault/nats/creds']);
  });
});
