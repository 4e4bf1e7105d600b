import { execFile, type ExecFileException } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { BackupError } from '../errors';
import type { JsonObject } from '../model';
import { parseJson } from '../util/json/losslessJson';
import { throwIfAborted } from '../util/async/abort';
import { findContextHome } from './configRoot';
import { ContextFieldError } from './contextFieldError';
import type { ContextFieldRef } from './fieldValue';

/**
 * Options for running a program that a context file refers to. Only the user can allow a program to run; the context
 * file cannot.
 */
export interface ProgramOptions {
  /** The user's explicit consent to run `op` and `nsc` for this context. */
  allowPrograms?: boolean;
  env: NodeJS.ProcessEnv;
  /** Signal that terminates the program. */
  signal?: AbortSignal;
}

/** Timeout for `op` and `nsc` in milliseconds. It is long enough for the user to unlock a password manager. */
const programTimeoutMs = 60_000;
const maxOutputBytes = 1024 * 1024;

/** The output of `nsc generate profile` for a user. */
export interface NscProfile {
  /** Path of the user's credentials file. */
  userCreds?: string;
  /** Addresses of the operator's servers. */
  service: string[];
}

/** Reads a secret from 1Password; `reference` starts with `op://`. */
export function runOp(reference: string, fieldRef: ContextFieldRef, options: ProgramOptions): Promise<string> {
  return runProgram('op', ['read', reference], fieldRef, options);
}

/** Gets a user's profile from nsc. `user` is `operator/account/user`. */
export async function runNsc(user: string, fieldRef: ContextFieldRef, options: ProgramOptions): Promise<NscProfile> {
  const reference = `nsc://${user}`;
  const output = await runProgram('nsc', ['generate', 'profile', reference], fieldRef, options);
  try {
    const { user_creds: creds, operator } = parseJson(output) as JsonObject;
    const service = (operator as JsonObject | undefined)?.['service'];
    return {
      ...(typeof creds === 'string' && creds !== '' ? { userCreds: creds } : {}),
      service: Array.isArray(service) ? service.filter((each) => typeof each === 'string') : [],
    };
  } catch {
    throw programFailedError(
      fieldRef,
      'nsc',
      'its output is not the expected JSON',
      `nsc generate profile ${reference}`,
    );
  }
}

/**
 * Runs a program and returns its output. The output is a secret, so it must never appear anywhere else, including in
 * errors.
 */
function runProgram(
  program: string,
  args: string[],
  fieldRef: ContextFieldRef,
  options: ProgramOptions,
): Promise<string> {
  throwIfAborted(options.signal, `Running ${program}`);
  const commandLine = [program, ...args].join(' ');
  if (!options.allowPrograms) {
    const problem = `requires running a program: ${commandLine}. You must explicitly allow this.`;
    throw new ContextFieldError(fieldRef, problem, { code: 'notSupported', details: { option: 'allowPrograms' } });
  }
  const home = findContextHome();
  const settings = {
    // Windows searches the current folder for programs first, and that folder could be a workspace.
    cwd: home !== undefined && existsSync(home) ? home : dirname(process.execPath),
    env: options.env,
    timeout: programTimeoutMs,
    maxBuffer: maxOutputBytes,
    windowsHide: true,
    ...(options.signal === undefined ? {} : { signal: options.signal }),
  };
  return new Promise((resolve, reject) => {
    execFile(program, args, settings, (error, stdout) => {
      if (error === null) resolve(stdout);
      else if (options.signal?.aborted) reject(new BackupError('cancelled', `Running ${program} was canceled.`));
      else reject(programFailedError(fieldRef, program, describeExecFailure(error), commandLine));
    });
  });
}

/**
 * Describes the failure without Node's error message, which quotes the program's output and could expose the secret.
 */
function describeExecFailure({ code, killed, signal }: ExecFileException): string {
  if (code === 'ENOENT') return 'it was not found on the PATH';
  if (code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER') return `it printed more than ${maxOutputBytes} bytes`;
  if (killed) return `it timed out after ${programTimeoutMs / 1000} s`;
  if (typeof code === 'number') return `it exited with code ${code}`;
  return signal ? `it was terminated by ${signal}` : `it could not be started (${code ?? 'unknown cause'})`;
}

function programFailedError(
  fieldRef: ContextFieldRef,
  program: string,
  reason: string,
  commandLine: string,
): BackupError {
  const problem = `requires the program ${program}, but ${reason}.`;
  // Suggest running the command only if it is safe to paste. A shell would execute `$(…)` or `;` in a reference.
  const suggestion = /^[\w ./:?=@-]+$/.test(commandLine) ? `Run "${commandLine}"` : `Run ${program}`;
  return new ContextFieldError(fieldRef, `${problem} ${suggestion} in a terminal for details.`);
}
