import { readFile, stat } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import { BackupError } from '../errors';
import { expandPath, fieldValue, type FieldValue, type Surroundings, type FieldOfContext } from './fieldValue';
import { runNsc, runOp, type ProgramOptions } from './secretProgram';

/** Options for resolving secrets, including whether programs may be run. */
export interface SecretOptions extends ProgramOptions, Surroundings {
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
export async function readSecret(value: string, of: FieldOfContext, options: SecretOptions): Promise<string> {
  const found = fieldValue(of.field, value, options);
  if (found.kind === 'literal') return found.text;
  // Strip the trailing newline that programs and editors add. It is not part of the secret.
  return (await follow(found, of, options)).replace(/[\r\n]+$/, '');
}

async function follow(
  found: Exclude<FieldValue, { kind: 'literal' }>,
  of: FieldOfContext,
  options: SecretOptions,
): Promise<string> {
  switch (found.kind) {
    case 'file':
      return readTextFile(found.path, of, options);
    case 'environment': {
      const text = options.env[found.variable];
      if (!text) throw unusable(of, 'the referenced environment variable is not set');
      return text;
    }
    case 'data':
      return Buffer.from(found.base64, 'base64').toString('utf8');
    case 'op':
      return runOp(found.reference, of, options);
    case 'nsc': {
      const { userCreds } = await runNsc(found.user, of, options);
      if (userCreds === undefined) throw unusable(of, 'nsc returned no credentials file for this user');
      return readTextFile(userCreds, of, options);
    }
    case 'unusable':
      throw unusable(of, found.why);
  }
}

/**
 * Reads the file named by a path field (`cert`, `key`, `ca`).
 *
 * @throws BackupError `invalidContext`
 */
export async function readTextFile(value: string, of: FieldOfContext, options: SecretOptions): Promise<string> {
  const path = expandPath(expandPath(value, options).replace(/^file:\/\//i, ''), options);
  if (path === '') throw unusable(of, 'its path is empty');
  if (!isAbsolute(path)) throw unusable(of, 'it is not an absolute file path');
  const refuse = (why: string) => unusable(of, `the referenced file ${why}`);
  try {
    const info = await stat(path);
    if (!info.isFile()) throw refuse('is not a regular file');
    if (info.size > maxSecretFileBytes) throw refuse(`is larger than ${maxSecretFileBytes} bytes`);
    return await readFile(path, 'utf8');
  } catch (error) {
    if (error instanceof BackupError) throw error;
    // Use only the error code, because the system's message quotes the path.
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown cause';
    if (code !== 'ENOENT') throw refuse(`cannot be read (${code})`);
    throw refuse(`does not exist${hasUnsetVariable(value, options) ? '; a variable in its path is not set' : ''}`);
  }
}

function hasUnsetVariable(path: string, { env }: SecretOptions): boolean {
  return [...path.matchAll(/\$(?:\{(\w+)\}|(\w+))/g)].some((match) => !env[match[1] ?? match[2] ?? '']);
}

function unusable(of: FieldOfContext, why: string): BackupError {
  const message = `"${of.field}" in context "${of.context}" cannot be used: ${why}.`;
  return new BackupError('invalidContext', message, { context: of.context });
}
