import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { formatSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import type { ProxiedRequest } from './faultyProxy';

const hourMs = 60 * 60_000;

type PutFile = (path: string, content: Buffer) => Promise<void> | void;

interface TimedManifest {
  verdict: object;
  streams: { verdict: object }[];
}

/**
 * Writes the sets that an hourly job would have written if its streams had never changed.
 *
 * @param template A local set that the tool wrote.
 * @param put Stores an object. Default: the context's folder is local.
 * @returns The paths of the sets, oldest first.
 */
export async function writeLongHistory(
  template: string,
  contextFolder: string,
  count: number,
  put?: PutFile,
): Promise<string[]> {
  const files = readdirSync(template, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name !== 'manifest.json')
    .map(({ parentPath, name }) => join(parentPath, name))
    .map((file) => [relative(template, file).replaceAll(sep, '/'), readFileSync(file)] as const);
  const original = JSON.parse(readFileSync(join(template, 'manifest.json'), 'utf8')) as TimedManifest;
  const first = Date.now() - (count + 1) * hourMs;
  const times = Array.from({ length: count }, (_, index) => new Date(first + index * hourMs));
  return await inParallel(times, put === undefined ? 1 : 16, async (time) => {
    const set = `${contextFolder}/${formatSetFolderName(time)}${put === undefined ? '' : '-100000000'}`;
    const started = time.toISOString();
    const streams = original.streams.map((each) => ({
      ...each,
      takenAt: started,
      verdict: { ...each.verdict, survivedSince: first },
    }));
    const manifest = {
      ...original,
      started,
      finished: started,
      streams,
      verdict: { ...original.verdict, since: first },
    };
    const all = [...files, ['manifest.json', Buffer.from(JSON.stringify(manifest, undefined, 2))] as const];
    for (const [path, content] of all) await (put ?? writeLocalFile)(`${set}/${path}`, content);
    const objects = all.map(([path, content]) => ({
      path,
      size: content.length,
      etag: createHash('md5').update(content).digest('hex'),
    }));
    await put?.(
      `${set}/.upload.json`,
      Buffer.from(JSON.stringify({ kind: 'jetstream-backup-upload', set, state: 'complete', objects })),
    );
    return set;
  });
}

function writeLocalFile(path: string, content: Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}

/** Counts the requests as they would be with TLS. Without TLS, the client reads each page of a listing twice. */
export function countRequestsWithTls(requests: readonly ProxiedRequest[]): number {
  const listings = requests.filter(({ query }) => query.has('list-type')).length;
  return requests.length - Math.floor(listings / 2);
}
