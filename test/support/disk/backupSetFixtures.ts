import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { writeManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { archiveBytes, buildManifestContent, startSampleSet, writeStreamData } from '../../unit/backupSet/sampleSet';
import { backupRequest, plainSettings, runBackup } from '../engine/engineRun';

/** Backs up every stream of a server and returns the path of the set. */
export async function createBackup(url: string, context: string, backupFolder: string): Promise<string> {
  const { directory } = (await runBackup(backupRequest(plainSettings(url, context), backupFolder))).result;
  assert.ok(directory !== undefined, 'the backup wrote no set');
  return directory;
}

/** Dates a set to noon UTC of a day such as `2026-11-23` and returns its new path. */
export function backdateSet(set: string, day: string): string {
  const manifest = join(set, 'manifest.json');
  writeFileSync(
    manifest,
    readFileSync(manifest, 'utf8').replace(/"(started|finished)": "[^"]*"/g, `"$1": "${day}T12:00:00Z"`),
  );
  const renamed = join(dirname(set), `${day}T12-00-00Z`);
  renameSync(set, renamed);
  return renamed;
}

/** Writes a set of the context `local` without a server and returns its path. Its archives cannot be restored. */
export async function createSampleSet(backupFolder: string, streams: string[], failed: string[] = []): Promise<string> {
  const set = await startSampleSet(backupFolder, streams);
  for (const stream of streams) if (!failed.includes(stream)) await writeStreamData(set, stream);
  return await set.finish(
    buildManifestContent(streams, Object.fromEntries(failed.map((stream) => [stream, 'failed' as const]))),
  );
}

/** Writes a sample set without flushing any file, which is fast enough for thousands of streams or sets. */
export async function writeUnflushedSet(set: string, names: string[]): Promise<void> {
  const files: { path: string; size: number; sha256: string }[] = [];
  const write = (path: string, bytes: string | Buffer) => {
    mkdirSync(dirname(join(set, path)), { recursive: true });
    writeFileSync(join(set, path), bytes);
    files.push({ path, size: bytes.length, sha256: createHash('sha256').update(bytes).digest('hex') });
  };
  for (const name of names) {
    write(`config/stream_${name}.json`, JSON.stringify({ name }));
    write(`data/${name}/backup.json`, JSON.stringify({ config: { name }, state: { messages: 3 } }));
    write(`data/${name}/stream.tar.s2`, archiveBytes);
  }
  const { streams, ...rest } = buildManifestContent(names);
  await writeManifest(set, { ...rest, streams: streams.map((stream) => ({ ...stream, folder: stream.name })), files });
}

/**
 * Creates the partial set of the context `local` that a killed process leaves behind and returns its path.
 * @param stagingFolder Folder in which the set is prepared, so that it is already abandoned when it appears in
 * `backupFolder`.
 */
export async function createAbandonedSet(backupFolder: string, stagingFolder: string): Promise<string> {
  const { path } = await startSampleSet(stagingFolder, ['A']);
  // In desktop VS Code, execPath is Electron, so it must be switched to Node mode.
  const env = { ...process.env, ELECTRON_RUN_AS_NODE: '1' };
  const exited = spawn(process.execPath, ['-e', ''], { stdio: 'ignore', env });
  await once(exited, 'exit');
  const owner = JSON.parse(readFileSync(join(path, 'owner.json'), 'utf8')) as object;
  writeFileSync(join(path, 'owner.json'), JSON.stringify({ ...owner, pid: exited.pid }));
  const moved = join(backupFolder, 'local', basename(path));
  mkdirSync(dirname(moved), { recursive: true });
  renameSync(path, moved);
  return moved;
}

/** Replaces the name of a set by its time, which a reduced set shares with its original. */
export function withoutNameSuffix(set: string): string {
  return set.replace(/Z-\d+$/, 'Z');
}
