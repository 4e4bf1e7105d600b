import { readFile, stat } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import { BackupError } from '../errors';
import {
  expandPath,
  classifyFieldValue,
  type FieldValue,
  type ExpansionEnvironment,
  type ContextFieldRef,
} from './fieldValue';
import { runNsc, runOp, type ProgramOptions } from './secretProgram';

/** Options for resolving secrets, including whether programs may be run. */
export interface SecretOptions extends ProgramOptions, ExpansionEnvironment {
  env: NodeJS.ProcessEnv;
}

/** Maximum size in bytes of a credentials, key or certificate file. */
const maxSecretFileBytes = 1024 * 1024;

/**
 * Returns the secret in a field (`password`, `token`, `user_jwt`, `user_seed`, `creds`, `nkey`), or the text that the
 * field refers to. Errors never quote the field's value, because any value could be the secret.
 *
 * @throws BackupError `invalidContext`; `notSupported` if a program must run but is not allowed; `cancelled`
 */
export async function readSecret(value: string, fieldRef: ContextFieldRef, options: SecretOptions): Promise<string> {
  const found = classifyFieldValue(fieldRef.field, value, options);
  if (found.kind === 'literal') return found.text;
  // Strip the trailing newline that programs and editors add. It is not part of the secret.
  return (await resolveReference(found, fieldRef, options)).replace(/[\r\n]+$/, '');
}

async function resolveReference(
  found: Exclude<FieldValue, { kind: 'literal' }>,
  fieldRef: ContextFieldRef,
  options: SecretOptions,
): Promise<string> {
  switch (found.kind) {
    case 'file':
      return readTextFile(found.path, fieldRef, options);
    case 'environment': {
      const text = options.env[found.variable];
      if (!text) throw unusable(fieldRef, 'the referenced environment variable is not set');
      return text;
    }
    case 'data':
      return Buffer.from(found.base64, 'base64').toString('utf8');
    case 'op':
      return runOp(found.reference, fieldRef, options);
    case 'nsc': {
      const { userCreds } = await runNsc(found.user, fieldRef, options);
      if (userCreds === undefined) throw unusable(fieldRef, 'nsc returned no credentials file for this user');
      return readTextFile(userCreds, fieldRef, options);
    }
    case 'unusable':
      throw unusable(fieldRef, found.why);
  }
}

/**
 * Reads the file named by a path field (`cert`, `key`, `ca`).
 *
 * @throws BackupError `invalidContext`
 */
export async function readTextFile(value: string, fieldRef: ContextFieldRef, options: SecretOptions): Promise<string> {
  const path = expandPath(expandPath(value, options).replace(/^file:\/\//i, ''), options);
  if (path === '') throw unusable(fieldRef, 'its path is empty');
  if (!isAbsolute(path)) throw unusable(fieldRef, 'it is not an absolute file path');
  const fileError = (reason: string) => unusable(fieldRef, `the referenced file ${reason}`);
  try {
    const info = await stat(path);
    if (!info.isFile()) throw fileError('is not a regular file');
    if (info.size > maxSecretFileBytes) throw fileError(`is larger than ${maxSecretFileBytes} bytes`);
    return await readFile(path, 'utf8');
  } catch (error) {
    if (error instanceof BackupError) throw error;
    // Use only the error code, because the system's message quotes the path.
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown cause';
    if (code !== 'ENOENT') throw fileError(`cannot be read (${code})`);
    throw fileError(`does not exist${hasUnsetVariable(value, options) ? '; a variable in its path is not set' : ''}`);
  }
}

function hasUnsetVariable(path: string, { env }: SecretOptions): boolean {
  return [...path.matchAll(/\$(?:\{(\w+)\}|(\w+))/g)].some((match) => !env[match[1] ?? match[2] ?? '']);
}

function unusable(fieldRef: ContextFieldRef, reason: string): BackupError {
  const message = `"${fieldRef.field}" in context "${fieldRef.context}" cannot be used: ${reason}.`;
  return new BackupError('invalidContext', message, { context: fieldRef.context });
}
