import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import type { Manifest } from '../../../src/engine/backupSet/manifest/manifest';
import { drill } from '../../../src/engine/jobs/drill/drill';
import type { DrillRequest } from '../../../src/engine/jobs/drill/drillRun';
import type { DrillResult, StreamDrillResult } from '../../../src/engine/results/drillResults';
import { joinPath } from '../../../src/engine/storage/address';
import { storageOf } from '../../../src/engine/storage/storageOf';
import { natsServerPath } from '../servers/tools';
import { backupRequest, finishRun, plainSettings, runBackup } from './engineRun';

/** Runs a drill on a pinned server version. It cannot download, because the request approves no download. */
export async function runDrill(
  source: DrillRequest['source'],
  version: string,
  extra: Partial<DrillRequest> = {},
  signal: AbortSignal = new AbortController().signal,
): Promise<DrillResult> {
  const request = { source, serverBinary: natsServerPath(version), parallel: 2, ...extra };
  return (await finishRun((ctx) => drill(request, ctx), signal)).result;
}

export function streamOf({ streams }: Pick<DrillResult, 'streams'>, name: string): StreamDrillResult {
  return streams.find((stream) => stream.name === name) ?? assert.fail(`the drill has no result for ${name}`);
}

/** Backs up all streams of a server as the context `test`, and returns the set's folder. */
export async function backUpAll(url: string, location: string): Promise<string> {
  const { result } = await runBackup(backupRequest(plainSettings(url), location));
  return result.directory ?? assert.fail('the backup kept nothing');
}

/**
 * Gives a stream of a set a configuration that servers reject, except 2.9, to which the field is not sent. The set still
 * passes verification.
 */
export async function makeUnrestorable(set: string, stream: string): Promise<void> {
  const storage = storageOf(set);
  const readJson = async <T>(path: string) => JSON.parse(String(await storage.read(joinPath(set, path), 1e6))) as T;
  const path = `data/${stream}/backup.json`;
  const saved = await readJson<{ config: object }>(path);
  const text = JSON.stringify({ ...saved, config: { ...saved.config, subject_transform: { dest: 'a..b' } } });
  await storage.write(joinPath(set, path), text);
  const manifest = await readJson<Pick<Manifest, 'files'>>('manifest.json');
  const changed = { path, size: Buffer.byteLength(text), sha256: createHash('sha256').update(text).digest('hex') };
  const files = manifest.files.map((file) => (file.path === path ? changed : file));
  await storage.write(joinPath(set, 'manifest.json'), JSON.stringify({ ...manifest, files }));
}
