import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import versions from '../versions.json' with { type: 'json' };
import { executableName, getAnyVersion } from './anyVersion.mjs';
import { condaForgeSources } from './sources/condaForge.mjs';
import { download, readProgramFromArchive } from './sources/download.mjs';

/**
 * Returns the path of `weed`, the S3 server for the tests. Sources, in order: the WEED variable, PATH, the cache,
 * conda-forge and the official release. Throws `UnavailableError`.
 * @returns {Promise<string>}
 */
export function getSeaweedFs() {
  const version = versions.seaweedfs;
  const system = process.platform === 'win32' ? 'windows' : process.platform;
  const asset = `${system}_${process.arch === 'x64' ? 'amd64' : process.arch}.${system === 'windows' ? 'zip' : 'tar.gz'}`;
  const url = `https://github.com/seaweedfs/seaweedfs/releases/download/${version}/${asset}`;
  return getAnyVersion({
    name: 'weed',
    variable: 'WEED',
    cacheName: version,
    formula: 'seaweedfs',
    // `go install` rejects the module, because its go.mod has replace directives.
    sources: [
      ...condaForgeSources('seaweedfs', version, 'weed'),
      { label: `the release ${url}`, install: (folder) => installRelease(url, folder) },
    ],
  });
}

/**
 * Downloads a release and checks it against its MD5, which is the only checksum that the project publishes.
 * @param {string} url
 * @param {string} folder
 */
export async function installRelease(url, folder) {
  const [expected] = (await download(`${url}.md5`)).toString().trim().split(/\s+/);
  const archive = await download(url);
  const actual = createHash('md5').update(archive).digest('hex');
  if (actual !== expected) throw new Error(`the MD5 of ${url} is ${actual}, but the release lists ${expected}`);
  const file = executableName('weed');
  writeFileSync(join(folder, file), await readProgramFromArchive(url, archive, file), { mode: 0o755 });
}
