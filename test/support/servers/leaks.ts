import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import type { ContextFile } from '../../../src/engine/contexts/contextFile';
import { emptyContextFile } from '../../../src/engine/contexts/contextFile';

/** A sample credential: the value that a user pastes, and the parts of it that must never be displayed. */
export interface Credential {
  kind: string;
  value: string;
  secrets: string[];
}

const seed = 'SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY';
const jwt = 'eyJ0eXAiOiJKV1QifQ.eyJqdGkiOiJYIn0.c2lnbmF0dXJl';
const jwtBlock = `-----BEGIN NATS USER JWT-----\n${jwt}\n------END NATS USER JWT------`;
const creds = `${jwtBlock}\n\n-----BEGIN USER NKEY SEED-----\n${seed}\n------END USER NKEY SEED------\n`;
const pem = '-----BEGIN PRIVATE KEY-----\nMIIEvQIBADANBgkqhkiG9w0BAQEF\n-----END PRIVATE KEY-----\n';

/** Credentials that are recognizable by their format in any field. */
export const recognizableCredentials: readonly Credential[] = [
  { kind: 'an NKEY seed', value: seed, secrets: [seed] },
  { kind: 'a JWT', value: jwt, secrets: [jwt, 'c2lnbmF0dXJl'] },
  { kind: 'the text of a credentials file', value: creds, secrets: [seed, jwt] },
  { kind: 'a credentials file in one line', value: creds.replaceAll('\n', ' '), secrets: [seed, jwt] },
  { kind: 'the text of a PEM key', value: pem, secrets: ['MIIEvQIBADANBgkqhkiG9w0BAQEF'] },
];

/** Passwords and tokens, which are indistinguishable from ordinary text. */
export const samplePasswords: readonly Credential[] = [
  ...['hunter2', 'geheim', 'op:hunter2', 'p@ss/w:rd%', 'a/b?c#d', 'x7!', '/hunter2', 'env://hunter2', 'ge,heim'].map(
    (value) => ({ kind: `the password ${value}`, value, secrets: [value.replace(/^(?:\w+:(?:\/\/)?|ge,)/, '')] }),
  ),
  { kind: 'an address with a user', value: 'nats://joe:hun@ter2@127.0.0.1:1', secrets: ['hun@ter2', 'ter2'] },
];

/** Context fields that hold or reference a secret, and fields into which users might paste one by mistake. */
export const secretFields = [
  'password',
  'token',
  'creds',
  'nkey',
  'user_jwt',
  'user_seed',
  'cert',
  'key',
  'ca',
  'user',
  'nsc',
];

const companionFields: Record<string, ContextFile> = {
  password: { user: 'joe' },
  user_seed: { user_jwt: jwt },
  cert: { key: '/nowhere/key.pem' },
  key: { cert: '/nowhere/cert.pem' },
};

/** Returns a context with `value` in one field, plus any companion field that it needs to take effect. */
export function buildContextWithField(field: string, value: string, url: string): ContextFile {
  return { url, ...companionFields[field], [field]: value };
}

/** Names of all string fields of a context. */
export const contextStringFields = Object.keys(emptyContextFile).filter((field) => emptyContextFile[field] === '');

/**
 * Asserts that a value contains no secret anywhere, including its message, stack, causes, code and non-enumerable
 * fields.
 */
export function assertNoSecret(shown: unknown, { kind, secrets }: Credential, label: string): void {
  const text =
    typeof shown === 'string' ? shown : inspect(shown, { depth: 10, showHidden: true, maxStringLength: null });
  for (const secret of secrets) {
    for (const form of [secret, encodeURIComponent(secret), JSON.stringify(secret).slice(1, -1)]) {
      assert.ok(!text.toLowerCase().includes(form.toLowerCase()), `${kind} in ${label} is shown:\n${text}`);
    }
  }
}
