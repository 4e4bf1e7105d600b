import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { withFullDisk } from '../support/disk/fullDisk';
import { withSlowDisk, type SlowDisk } from '../support/disk/slowDisk';
import { sizeOf, type Scenario } from './scenario';

const bytesPerMiB = 1024 * 1024;

/**
 * Runs `body` with a backup folder. If the scenario requires it, the folder is on a disk that can be frozen or that
 * will fill up.
 */
export async function withDestination<T>(
  scenario: Scenario,
  folder: string,
  body: (backupFolder: string, disk?: SlowDisk) => Promise<T>,
): Promise<T> {
  const megabytes = sizeOf(scenario) / bytesPerMiB;
  if (scenario.faults.some(({ what }) => what === 'disk frozen')) {
    return await withSlowDisk(Math.ceil(4 * megabytes) + 64, (disk) => body(disk.folder, disk));
  }
  const full = scenario.faults.find(({ what }) => what === 'disk full');
  if (full === undefined) {
    const backupFolder = join(folder, 'backups');
    mkdirSync(backupFolder);
    return await body(backupFolder);
  }
  let result: { value: T } | undefined;
  await withFullDisk(join(folder, 'small'), Math.ceil(megabytes * full.at) || 1, async (small) => {
    result = { value: await body(small) };
  });
  if (result === undefined) throw new Error('the small disk was not used');
  return result.value;
}
