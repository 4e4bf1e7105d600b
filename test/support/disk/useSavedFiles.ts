import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { readConfigurations } from '../../../src/engine/backupSet/sources/readConfigurations';
import { useTempDir } from './tempDir';

/** Writes configuration files into a new folder for each test, and reads its subfolder `f`. Call this inside a `describe`. */
export function useSavedFiles() {
  const temp = useTempDir();
  const stream = (name: string) => ({ name, subjects: [`${name}.>`] });
  const consumer = { durable_name: 'NEW', ack_policy: 'explicit' };

  function write(path: string, content: string | Buffer | object): void {
    mkdirSync(dirname(temp(path)), { recursive: true });
    const isRaw = typeof content === 'string' || Buffer.isBuffer(content);
    writeFileSync(temp(path), isRaw ? content : JSON.stringify(content));
  }

  /** Returns the names that were read, and the problem messages by relative path. */
  async function read(folder = temp('f')) {
    const { configurations, problems } = await readConfigurations(folder);
    return {
      names: configurations.map((each) => (each.kind === 'stream' ? each.stream : `${each.stream}/${each.consumer}`)),
      problems: new Map(
        problems.map(({ file, error }) => [relative(folder, file).replaceAll('\\', '/'), error.message]),
      ),
    };
  }

  return { temp, stream, consumer, write, read };
}
