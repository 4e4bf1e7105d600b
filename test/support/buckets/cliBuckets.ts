import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runNatsCliOrThrow } from '../servers/natsCli';

/** Writes and reads the KV bucket `config` and the object store `files` with the real NATS CLI. */
export class CliBuckets {
  constructor(private readonly url: string) {}

  async run(...args: string[]): Promise<string> {
    return await runNatsCliOrThrow(['--server', this.url, ...args]);
  }

  async create(): Promise<this> {
    await this.run('kv', 'add', 'config');
    await this.run('object', 'add', 'files');
    return this;
  }

  async putKeys(values: Readonly<Record<string, string>>): Promise<void> {
    for (const [key, value] of Object.entries(values)) await this.run('kv', 'put', 'config', key, value);
  }

  async getKey(key: string): Promise<string> {
    return await this.run('kv', 'get', 'config', key, '--raw');
  }

  async putObject(name: string, content: Uint8Array | string): Promise<void> {
    await withTemporaryFile(async (path) => {
      writeFileSync(path, content);
      await this.run('object', 'put', 'files', path, '--name', name, '--force', '--no-progress');
    });
  }

  async getObject(name: string): Promise<Buffer> {
    return await withTemporaryFile(async (path) => {
      await this.run('object', 'get', 'files', name, '--output', path, '--no-progress');
      return readFileSync(path);
    });
  }
}

async function withTemporaryFile<T>(use: (path: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'nats-object-'));
  try {
    return await use(join(folder, 'content'));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
