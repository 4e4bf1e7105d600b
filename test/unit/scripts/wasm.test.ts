import assert from 'node:assert/strict';
import type * as Source from '../../../scripts/tools/wasmSource.mjs';
import { wasmSource } from '../../../src/engine/archive/bytes/wasmCode';
import { scriptModule } from '../../support/scriptModule';

describe('compiled WebAssembly in wasmCode.ts', () => {
  it('matches the current source in assembly/ (if not, run `npm run wasm`)', async () => {
    const { sourceHash } = await scriptModule<typeof Source>('tools/wasmSource.mjs');
    assert.equal(wasmSource, sourceHash());
  });
});
