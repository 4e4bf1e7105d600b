import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import versions from '../versions.json' with { type: 'json' };
import { executableName, getAnyVersion } from './anyVersion.mjs';
import { condaForgeSources } from './sources/condaForge.mjs';
import { extractDebianProgram } from './sources/debian.mjs';
import { download, readProgramFromArchive } from './sources/download.mjs';

/** Returns the paths of `age` and `age-keygen`. Throws `UnavailableError`. */
export const getAgePrograms = () => Promise.all([getAgeProgram('age'), getAgeProgram('age-keygen')]);

/**
 * Sources, in order: the AGE or AGE_KEYGEN variable, PATH, the cache, conda-forge, the official release and Debian.
 * @param {string} name
 */
function getAgeProgram(name) {
  const version = versions.age;
  const system = process.platform === 'win32' ? 'windows' : process.platform;
  const asset = `${system}-${process.arch === 'x64' ? 'amd64' : process.arch}.${system === 'windows' ? 'zip' : 'tar.gz'}`;
  // The project publishes no list of checksums.
  const url = `https://github.com/FiloSottile/age/releases/download/v${version}/age-v${version}-${asset}`;
  const installRelease = async (/** @type {string} */ folder) => {
    const file = executableName(name);
    writeFileSync(join(folder, file), await readProgramFromArchive(url, await download(url), file), { mode: 0o755 });
  };
  return getAnyVersion({
    name,
    variable: name.toUpperCase().replaceAll('-', '_'),
    cacheName: version,
    formula: 'age',
    sources: [
      ...condaForgeSources('age', version, name),
      { label: `the release ${url}`, install: installRelease },
      { label: 'the Debian package age', install: (folder) => extractDebianProgram('age', name, folder) },
    ],
  });
}
