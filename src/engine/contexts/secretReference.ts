import { isAbsolute } from 'node:path';
import { readFileOrPipe, UnusableFileError, type PipeOptions } from '../disk/readFileOrPipe';
import { BackupError } from '../errors';
import { decodeText, EncodingError } from '../util/text/decodeText';
import { ContextFieldError } from './contextFieldError';
import {
  expandPath,
  classifyFieldValue,
  type SecretSource,
  type ExpansionEnvironment,
  type ContextFieldRef,
} from './fieldValue';
import { runNsc, runOp, type ProgramOptions } from './secretProgram';

/** Options for resolving secrets, including whether programs may be run. */
export interface SecretOptions extends ProgramOptions, ExpansionEnvironment, Pick<PipeOptions, 'allowPipes'> {
  env: NodeJS.ProcessEnv;
  allowRelativePaths?: boolean;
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
  const secretSource = classifyFieldValue(fieldRef.field, value, options);
  if (secretSource.kind === 'literal') return secretSource.text;
  const text = await resolveReference(secretSource, fieldRef, options);
  // Strip the trailing newline and blank lines that programs and editors add. They are not part of the secret.
  const contentEnd = text.trimEnd().length;
  const lineBreak = text.slice(contentEnd).search(/[\r\n]/);
  return lineBreak < 0 ? text : text.slice(0, contentEnd + lineBreak);
}

async function resolveReference(
  secretSource: Exclude<SecretSource, { kind: 'literal' }>,
  fieldRef: ContextFieldRef,
  options: SecretOptions,
): Promise<string> {
  switch (secretSource.kind) {
    case 'file':
      return readTextFile(secretSource.path, fieldRef, options);
    case 'environment': {
      const text = options.env[secretSource.variable];
      if (!text) throw unusableFieldError(fieldRef, 'the referenced environment variable is not set or is empty');
      return text;
    }
    case 'data':
      return Buffer.from(secretSource.base64, 'base64').toString('utf8');
    case 'op':
      return runOp(secretSource.reference, fieldRef, options);
    case 'nsc': {
      const { userCreds } = await runNsc(secretSource.user, fieldRef, options);
      if (userCreds === undefined) throw unusableFieldError(fieldRef, 'nsc returned no credentials file for this user');
      return readTextFile(userCreds, fieldRef, options);
    }
    case 'unusable':
      throw unusableFieldError(fieldRef, secretSource.why);
  }
}

/**
 * Reads the file named by a path field (`cert`, `key`, `ca`).
 *
 * @throws BackupError `invalidContext`
 */
export async function readTextFile(value: string, fieldRef: ContextFieldRef, options: SecretOptions): Promise<string> {
  const path = expandFileReference(value, options);
  if (path === '') throw unusableFieldError(fieldRef, 'its path is empty');
  if (/^~($|[/\\])/.test(path))
    throw unusableFieldError(fieldRef, 'its path starts with ~, but this user has no home folder and HOME is not set');
  if (!isAbsolute(path) && options.allowRelativePaths !== true)
    throw unusableFieldError(fieldRef, 'it is not an absolute file path');
  const fileError = (reason: string) => unusableFieldError(fieldRef, `the referenced file ${reason}`);
  try {
    return decodeText(await readFileOrPipe(path, maxSecretFileBytes, options));
  } catch (error) {
    // A certificate or key that is not text is usually DER or PKCS #12.
    if (error instanceof EncodingError && ['ca', 'cert', 'key'].includes(fieldRef.field))
      throw fileError('is not a PEM file in UTF-8. Convert it to PEM, or save it as UTF-8');
    if (error instanceof EncodingError || error instanceof UnusableFileError) throw fileError(error.message);
    if (error instanceof BackupError) throw error;
    // Use only the error code, because the system's message quotes the path.
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown cause';
    if (code !== 'ENOENT') throw fileError(`cannot be read (${code})`);
    const place = isAbsolute(path) ? '' : ' in the working directory, to which its path is relative';
    throw fileError(
      `does not exist${place}${hasUnsetVariable(value, options) ? '; a variable in its path is not set' : ''}`,
    );
  }
}

/** Returns the path that a field refers to, without `file://`, `~` or variables. */
export function expandFileReference(value: string, options: ExpansionEnvironment): string {
  return expandPath(expandPath(value, options).replace(/^file:\/\//i, ''), options);
}

function hasUnsetVariable(path: string, { env }: SecretOptions): boolean {
  return [...path.matchAll(/\$(?:\{(\w+)\}|(\w+))/g)].some((match) => !env[match[1] ?? match[2] ?? '']);
}

function unusableFieldError(fieldRef: ContextFieldRef, reason: string): BackupError {
  return new ContextFieldError(fieldRef, `cannot be used: ${reason}.`);
}
