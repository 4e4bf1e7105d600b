import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import versions from '../versions.json' with { type: 'json' };
import { executableName, getAnyVersion } from './anyVersion.mjs';
import { condaForgeSources } from './sources/condaForge.mjs';
import { downloadProgram } from './sources/download.mjs';

/**
 * Returns the path of rclone, for the benchmark and the tests over SFTP. Sources, in order: the RCLONE variable, PATH,
 * the cache, conda-forge and the official release. Throws `UnavailableError`.
 * @returns {Promise<string>}
 */
export function getRclone() {
  const version = versions.rclone;
  const system = process.platform === 'win32' ? 'windows' : process.platform === 'darwin' ? 'osx' : process.platform;
  const releaseFolder = `https://github.com/rclone/rclone/releases/download/v${version}`;
  const url = `${releaseFolder}/rclone-v${version}-${system}-${process.arch === 'x64' ? 'amd64' : process.arch}.zip`;
  const install = async (/** @type {string} */ folder) => {
    const file = executableName('rclone');
    const content = await downloadProgram({ url, sums: `${releaseFolder}/SHA256SUMS` }, file);
    writeFileSync(join(folder, file), content, { mode: 0o755 });
  };
  return getAnyVersion({
    name: 'rclone',
    variable: 'RCLONE',
    cacheName: version,
    formula: 'rclone',
    sources: [...condaForgeSources('rclone', version, 'rclone'), { label: `the release ${url}`, install }],
  });
}
