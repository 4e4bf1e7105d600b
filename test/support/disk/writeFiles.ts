import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** File contents by relative path. An object stands for its JSON. */
export type FileTree = Readonly<Record<string, string | object>>;

/** Writes files below a folder, and creates their parent folders. */
export function writeFiles(folder: string, files: FileTree): void {
  for (const [name, content] of Object.entries(files)) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
  }
}
