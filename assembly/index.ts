/**
 * Performance-critical routines that operate on the module's own memory: S2 compression, checksums, and parsing of
 * records and entries. Written in AssemblyScript; `npm run wasm` compiles it to `src/engine/archive/bytes/wasmCode.ts`.
 */
import { initCrcTables } from './crc32c';
import { initByteMasks } from './highwayHash';

export { crc32c } from './crc32c';
export { addToHash, beginHash, endHash } from './highwayHash';
export { entry, record } from './messages';
export { decode } from './s2Block';
export { encode } from './s2Encode';
export {
  broughtAt,
  broughtBytes,
  encodedAt,
  keyAt,
  plainAt,
  plainBytes,
  resultsAt,
  stateAt,
  stateBytes,
} from './layout';

initCrcTables();
initByteMasks();
