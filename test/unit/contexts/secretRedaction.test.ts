import { checkContextFile } from '../../../src/engine/contexts/checkContextFile';
import type { ContextFile } from '../../../src/engine/contexts/contextFile';
import { listCredentialCommands } from '../../../src/engine/contexts/listCredentialCommands';
import { resolveContext } from '../../../src/engine/contexts/resolveContext';
import { formatUrlForDisplay } from '../../../src/engine/contexts/serverAddresses';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import {
  assertNoSecret,
  buildContextWithField,
  recognizableCredentials,
  samplePasswords,
  secretFields,
  contextStringFields,
  type Credential,
} from '../../support/servers/leaks';

/** An address on which no server listens. */
const url = '127.0.0.1:1';

/**
 * Collects all texts and errors produced by validating a context and trying to connect with it. The connection always
 * fails.
 */
async function collectOutputs(file: ContextFile): Promise<unknown[]> {
  const output: unknown[] = [formatUrlForDisplay(file.url ?? ''), listCredentialCommands(file)];
  try {
    checkContextFile(file, 'prod');
  } catch (error) {
    output.push(error);
  }
  try {
    await (await connectServer(await resolveContext('prod', file, { env: {} }), { purpose: 'transfer' })).close();
  } catch (error) {
    output.push(error);
  }
  return output;
}

describe('secret redaction in context messages', () => {
  const assertRedacted = async (credential: Credential, label: string, file: ContextFile) => {
    for (const output of await collectOutputs(file)) assertNoSecret(output, credential, label);
  };

  for (const credential of recognizableCredentials) {
    it(`hides ${credential.kind} pasted into any field`, async () => {
      for (const field of contextStringFields)
        await assertRedacted(credential, field, buildContextWithField(field, credential.value, url));
    });
  }

  for (const credential of samplePasswords) {
    it(`hides ${credential.kind} in fields that contain or refer to a secret`, async () => {
      for (const field of secretFields)
        await assertRedacted(credential, field, buildContextWithField(field, credential.value, url));
    });
  }

  for (const credential of [...recognizableCredentials, ...samplePasswords]) {
    it(`hides ${credential.kind} embedded in a server address`, async () => {
      const { value } = credential;
      for (const text of [value, encodeURIComponent(value)]) {
        for (const address of [`nats://joe:${text}@${url}`, `nats://${text}@${url}`, `joe:${text}@${url}`]) {
          await assertRedacted(credential, address, { url: address });
          await assertRedacted(credential, `the first of two, ${address}`, { url: `${address},nats://joe:x@${url}` });
          await assertRedacted(credential, `an address without a port, ${address}`, { url: `${address}x` });
        }
      }
    });
  }
});
