import { tmpdir } from 'node:os';
import { join, resolve, sep } from 'node:path';

const temporaryFolderPurposes = ['unpacked', 'rewritten', 'upload', 'download', 'drill'] as const;
/** The contents of a temporary folder: an unpacked tar file, rewritten archives, remote files, or a drill's store. */
export type TemporaryFolderPurpose = (typeof temporaryFolderPurposes)[number];

/** The variable that specifies the system's temporary folder. */
export const temporaryFolderVariable = process.platform === 'win32' ? 'TEMP' : 'TMPDIR';

/** Returns the absolute path of the system's temporary folder. */
export function temporaryRoot(): string {
  return resolve(tmpdir());
}

export function temporaryPathPrefixOf(purpose: TemporaryFolderPurpose): string {
  return join(temporaryRoot(), namePrefixOf(purpose));
}

/** Returns whether an entry of the system's temporary folder has the name of a temporary folder of this product. */
export function isTemporaryName(name: string): boolean {
  return temporaryFolderPurposes.some((purpose) => name.startsWith(namePrefixOf(purpose)));
}

/** Returns whether a path is, or is inside, a temporary folder of this product. */
export function isTemporaryPath(path: string): boolean {
  const folder = join(temporaryRoot(), sep);
  return path.startsWith(folder) && isTemporaryName(path.slice(folder.length));
}

function namePrefixOf(purpose: TemporaryFolderPurpose): string {
  return `jetstream-backup-${purpose}-`;
}
