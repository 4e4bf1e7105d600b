import { join } from 'node:path';
import { sha256Of, writePrivateFile } from '../../disk/privateFile';
import { toBackupError } from '../../errors';
import type { JsonObject } from '../../model';
import { joinPath } from '../../storage/address';
import { readStoredJson, storageOf } from '../../storage/storageOf';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { stringifyJsonInSlices } from '../../util/json/jsonInSlices';
import { manifestName } from '../layout/layout';
import { checkManifest } from './checkManifest';
import { manifestKind, manifestVersionOf, type Manifest, type ManifestStream } from './manifest';
import { manifestLimits, unreadableManifestError } from './manifestLimits';

/**
 * Writes the manifest into a set's folder and reads it back, so that no backup succeeds with a manifest that cannot be
 * opened. The caller must flush it.
 *
 * @throws BackupError `limitExceeded`, `diskFull`, `fileAccess`
 */
export async function writeManifest(folder: string, manifest: Manifest): Promise<void> {
  const streams = await mapYielding(manifest.streams, serializeManifestStream);
  const content = { kind: manifestKind, version: manifestVersionOf(manifest), ...manifest, streams };
  await writePrivateFile(join(folder, manifestName), stringifyJsonInSlices(content, 2));
  await readManifest(folder).catch((error: unknown) => {
    throw unreadableManifestError(toBackupError(error));
  });
}

/**
 * Reads and validates a set's manifest. No path in the result leads outside the set's folder.
 *
 * @throws BackupError `notABackup` if another program wrote the file; `notSupported` if a newer version of this
 * extension wrote it; `fileAccess`, `limitExceeded` or `archiveDamaged`.
 */
export async function readManifest(folder: string): Promise<Manifest> {
  const path = joinPath(folder, manifestName);
  return await checkManifest(await readStoredJson(path, manifestLimits), path);
}

/** Returns the SHA-256 of a set's manifest in lowercase hex. It identifies the whole set, because the manifest has the hash of every file. */
export async function hashManifest(folder: string): Promise<string> {
  const path = joinPath(folder, manifestName);
  return sha256Of(await storageOf(path).read(path, manifestLimits.maxBytes));
}

function serializeManifestStream(stream: ManifestStream): JsonObject {
  const { missingConsumers, error, increment, salvage, ...rest } = stream;
  return {
    ...rest,
    ...(salvage && {
      salvage: {
        ...salvage,
        lostSequences: salvage.lostSequences.map((range) => ({ ...range })),
        unexplainedSequences: salvage.unexplainedSequences?.map((range) => ({ ...range })),
        damagedFiles: salvage.damagedFiles.map((file) => ({ ...file })),
      },
    }),
    ...(increment && { increment: { ...increment, parent: { ...increment.parent } } }),
    ...(error === undefined ? {} : { error: { ...error } }),
    missingConsumers: missingConsumers.map(({ name, config, position }) => {
      const { delivered, ackFloor, ...counts } = position;
      return {
        name,
        config,
        position: { delivered: serializeSequencePair(delivered), ackFloor: serializeSequencePair(ackFloor), ...counts },
      };
    }),
  };
}

function serializeSequencePair({ consumer, stream }: { consumer: bigint; stream: bigint }): JsonObject {
  return { consumer: String(consumer), stream: String(stream) };
}
