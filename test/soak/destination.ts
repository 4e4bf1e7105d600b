import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { withFullDisk } from '../support/disk/fullDisk';
import { withSlowDisk, type SlowDisk } from '../support/disk/slowDisk';
import { totalPayloadBytes, type Scenario } from './scenario';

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
  const megabytes = totalPayloadBytes(scenario) / bytesPerMiB;
  if (scenario.faults.some(({ kind: what }) => what === 'disk frozen')) {
    return await withSlowDisk(Math.ceil(4 * megabytes) + 64, (disk) => body(disk.folder, disk));
  }
  const diskFullFault = scenario.faults.find(({ kind: what }) => what === 'disk full');
  if (diskFullFault === undefined) {
    const backupFolder = join(folder, 'backups');
    mkdirSync(backupFolder);
    return await body(backupFolder);
  }
  const baseMegabytes = scenario.incremental ? Math.ceil(1.2 * megabytes) + 1 : 0;
  let result: { value: T } | undefined;
  await withFullDisk(
    join(folder, 'small'),
    baseMegabytes + Math.ceil(megabytes * diskFullFault.progressFraction) || 1,
    async (smallDiskFolder) => {
      result = { value: await body(smallDiskFolder) };
    },
  );
  if (result === undefined) throw new Error('the small disk was not used');
  return result.value;
}
