import { BackupError, messageOf } from '../../errors';
import { wasmCode } from './wasmCode';

/** Exports of the WebAssembly module, which are documented in `assembly/`. Addresses and sizes are below 2^31. */
interface WasmExports {
  memory: { buffer: ArrayBuffer };
  crc32c(at: number, size: number): number;
  beginHash(): void;
  addToHash(at: number, size: number): void;
  endHash(at: number, size: number): void;
  decode(source: number, end: number, target: number, length: number): number;
  encode(source: number, size: number): number;
  record(at: number): number;
  entry(at: number, end: number, longestHeaders: number): number;
  plainAt: { value: number };
  broughtAt: { value: number };
  encodedAt: { value: number };
  keyAt: { value: number };
  stateAt: { value: number };
  stateBytes: { value: number };
  resultsAt: { value: number };
}

/** Message flags and negative error codes returned by `record` and `entry`. */
export const messageFlags = {
  /** Flag: the message's subject or headers have a form that no client library sends. */
  hasOddForm: 1,
  hasTtl: 2,
  /** Flag, for V2 entries only: the five numbers of the entry header were read. */
  found: 4,
  /** Flag, for V2 entries only: the subject and the headers were read in addition to the entry header. */
  isSeen: 8,
  subjectTooLong: -1,
  headersTooLong: -2,
  wrongHash: -3,
  numberTooLong: -4,
} as const;

/** Maximum number of 32-bit result words. */
const maxResults = 16;

/**
 * Wraps the WebAssembly module that does the expensive per-byte work. Each thread has one instance and one memory. All
 * archives on a thread can share it, because each operation is synchronous and does not depend on data left by an
 * earlier one. With this module and direct socket reads, a backup takes less than half the CPU time of plain JavaScript.
 */
class Wasm {
  /** View of the entire WebAssembly memory. */
  readonly memory: Uint8Array;
  /** Additional outputs of the last call, other than its return value. */
  readonly results: Uint32Array;
  /** Address of the buffer that blocks are decoded into. */
  readonly decodeBufferAddress: number;
  private readonly inputBufferAddress: number;
  private key: Uint8Array | undefined;
  private cachedView: Uint8Array | undefined;
  private cachedAddress = 0;

  constructor(readonly call: WasmExports) {
    const { buffer } = call.memory;
    this.memory = new Uint8Array(buffer);
    this.results = new Uint32Array(buffer, call.resultsAt.value, maxResults);
    this.decodeBufferAddress = call.plainAt.value;
    this.inputBufferAddress = call.broughtAt.value;
  }

  /**
   * Returns the address of `bytes[start..end)` (at most 32 MiB) in WebAssembly memory. Bytes outside that memory are
   * copied in, and the copy is valid until the next call.
   */
  addressOf(bytes: Uint8Array, start: number, end: number): number {
    // Cache the address of the last view: a slice holds thousands of records, and reading the view's `buffer` property
    // costs half as much as processing a record.
    if (bytes === this.cachedView) return this.cachedAddress + start;
    if (bytes.buffer === this.memory.buffer) {
      this.cachedView = bytes;
      this.cachedAddress = bytes.byteOffset;
      return this.cachedAddress + start;
    }
    this.memory.set(bytes.subarray(start, end), this.inputBufferAddress);
    return this.inputBufferAddress;
  }

  /** Initializes the hash state with `key`. Does nothing if the state is already initialized with that key. */
  beginHash(key: Uint8Array): void {
    if (key === this.key) return;
    this.memory.set(key, this.call.keyAt.value);
    this.call.beginHash();
    this.key = key;
  }

  /** Writable view of the current hash state. */
  get state(): Uint8Array {
    this.key = undefined;
    const { stateAt, stateBytes } = this.call;
    return this.memory.subarray(stateAt.value, stateAt.value + stateBytes.value);
  }
}

let cachedInstance: Wasm | undefined;

/**
 * Returns this thread's instance, and creates it on first use.
 *
 * @throws BackupError `outOfResources` if its memory cannot be reserved, or the processor lacks its vector instructions.
 */
export function loadWasm(): Wasm {
  return (cachedInstance ??= new Wasm(instantiate()));
}

/** Minimal WebAssembly typings. The standard ones are part of the DOM library, which the engine does not include. */
interface WebAssemblyApi {
  CompileError: ErrorConstructor;
  Module: new (code: Uint8Array) => object;
  Instance: new (module: object) => { exports: unknown };
}

function instantiate(): WasmExports {
  const { CompileError, Module, Instance } = (globalThis as unknown as { WebAssembly: WebAssemblyApi }).WebAssembly;
  try {
    return new Instance(new Module(Buffer.from(wasmCode, 'base64'))).exports as WasmExports;
  } catch (cause) {
    if (cause instanceof CompileError) {
      const text =
        'Checking archives needs a processor with SSE4.1 or other vector instructions. ' +
        'In a virtual machine, choose the CPU type "host" or "x86-64-v2".';
      throw new BackupError('outOfResources', text, { cause });
    }
    if (!(cause instanceof RangeError)) throw cause;
    const text =
      `Could not reserve memory for checking archives (${messageOf(cause)}). Free some memory, or raise the limit on ` +
      'virtual memory (ulimit -v), then try again.';
    throw new BackupError('outOfResources', text, { cause });
  }
}
