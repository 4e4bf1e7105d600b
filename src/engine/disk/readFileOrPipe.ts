import { constants, createReadStream, fstat, open, type Stats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Socket } from 'node:net';
import { addAbortSignal, type Readable } from 'node:stream';
import { promisify } from 'node:util';
import { throwIfAborted } from '../util/async/abort';
import { systemErrorCodeOf } from './fileError';

export interface PipeOptions {
  /** Whether the path may be a pipe. Only a caller that reads the path once in this process may allow it. */
  allowPipes?: boolean;
  /** Ends the wait for a pipe's writer. */
  signal?: AbortSignal;
}

/** The reason why a path cannot be read. The message follows "the file", and does not quote the path. */
export class UnusableFileError extends Error {
  constructor(
    message: string,
    readonly code: 'fileAccess' | 'limitExceeded' | 'invalidOption',
  ) {
    super(message);
  }
}

/** The descriptors and the paths of the pipes that this process has read. */
const consumedPipes = new Set<number | string>();

/** Returns the descriptor of this process that a path such as `/dev/stdin` or `/dev/fd/63` refers to, if any. */
export function descriptorOf(path: string): number | undefined {
  if (path === '/dev/stdin') return 0;
  const digits = /^\/(?:dev|proc\/self)\/fd\/(\d{1,6})$/.exec(path)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/**
 * Reads a small file that the user specified or, if allowed, a pipe until its writer closes it.
 *
 * @throws UnusableFileError; a system error, whose message quotes the path; BackupError `cancelled`
 */
export async function readFileOrPipe(path: string, maxBytes: number, options: PipeOptions = {}): Promise<Buffer> {
  const { allowPipes = false, signal } = options;
  const source = allowPipes ? await openFileOrPipe(path) : await openFile(path);
  // Windows cannot remove a file that is still open, so the caller must not continue before it is closed.
  const closed = descriptorOf(path) === undefined ? new Promise((resolve) => source.once('close', resolve)) : undefined;
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of (signal ? addAbortSignal(signal, source) : source) as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > maxBytes) throw new UnusableFileError(`is larger than ${maxBytes} bytes`, 'limitExceeded');
      chunks.push(chunk);
    }
  } catch (error) {
    throwIfAborted(signal, 'Reading a key or a secret');
    throw error;
  } finally {
    await closed;
  }
  if (size === 0 && source instanceof Socket)
    throw new UnusableFileError('is a pipe that was closed without any data', 'invalidOption');
  return Buffer.concat(chunks);
}

async function openFile(path: string): Promise<Readable> {
  // Check the type first, because opening a named pipe would block indefinitely.
  if (!(await stat(path)).isFile()) throw new UnusableFileError('is not a regular file', 'fileAccess');
  return createReadStream(path);
}

/**
 * An inherited descriptor is read directly. Linux cannot open it again by its path if it is a socket, or if another user
 * created it, as the runtime of a container does.
 */
async function openFileOrPipe(path: string): Promise<Readable> {
  const fd = descriptorOf(path);
  if (consumedPipes.has(fd ?? path))
    throw new UnusableFileError('is specified twice, but a pipe can be read only once', 'invalidOption');
  const stats = fd === undefined ? await stat(path) : await statDescriptor(fd);
  if (stats.isFile()) return createReadStream(path, fd === undefined ? {} : { fd, start: 0, autoClose: false });
  if (!stats.isFIFO() && !(stats.isSocket() && fd !== undefined))
    throw new UnusableFileError('is not a regular file or a pipe', 'fileAccess');
  consumedPipes.add(fd ?? path);
  // A blocking read or open could not be canceled, and would keep the process from exiting.
  const pipe = fd ?? (await promisify(open)(path, constants.O_RDONLY | constants.O_NONBLOCK));
  return new Socket({ fd: pipe, readable: true, writable: false });
}

async function statDescriptor(fd: number): Promise<Stats> {
  return await promisify(fstat)(fd).catch((error: unknown) => {
    if (systemErrorCodeOf(error) !== 'EBADF') throw error;
    throw new UnusableFileError('is a descriptor that was not passed to this process, as under sudo', 'fileAccess');
  });
}
