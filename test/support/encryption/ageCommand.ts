import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { useSuiteTempDir } from '../disk/tempDir';
import { scriptModule } from '../scriptModule';
import { testKey, type TestKey } from './testKeys';

/** Runs the real `age` and `age-keygen` commands. Call this inside a `describe`. */
export function useAgeCommand() {
  const folder = useSuiteTempDir();
  let age = '';
  let keygen = '';
  before(async () => {
    const tools = await scriptModule<{ getAgePrograms: () => Promise<[string, string]> }>('tools/age.mjs');
    [age, keygen] = await tools.getAgePrograms();
  });
  const run = (program: string, args: string[], input: Uint8Array | string = '') =>
    execFileSync(program, args, { input, maxBuffer: 2 ** 28, stdio: 'pipe' });
  return {
    encrypt: (plaintext: Uint8Array, { recipient }: TestKey = testKey) => run(age, ['-r', recipient], plaintext),
    decrypt: (path: string, { identity }: TestKey = testKey) => {
      writeFileSync(folder('key.txt'), identity);
      return run(age, ['--decrypt', '--identity', folder('key.txt'), path]);
    },
    deriveRecipient: (keyFileText: string) => run(keygen, ['-y'], keyFileText).toString().trim(),
  };
}
