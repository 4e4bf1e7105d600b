import { chmodSync, copyFileSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { alone } from '../alone.mjs';
import { findOnPath } from '../onPath.mjs';
import { runProgram, runProgramOrThrow } from '../runProgram.mjs';
import { logStatus, messageOf, runTimed } from '../say.mjs';

/**
 * Installs packages on the system if a program is missing and this process is root. A failure is only logged.
 * @param {string} topic
 * @param {string[]} packages
 * @param {() => Promise<string | undefined> | string | undefined} findProgram
 */
export async function installDebianPackages(topic, packages, findProgram) {
  if ((await findProgram()) !== undefined || process.getuid?.() !== 0 || findOnPath('apt-get').length === 0) return;
  const install = async () => {
    // Another clone may have installed the program while this process waited for the lock.
    if ((await findProgram()) !== undefined) return;
    const env = { DEBIAN_FRONTEND: 'noninteractive' };
    // `dpkg --configure` and `--fix-broken` repair an interrupted installation, which would otherwise block apt.
    await runProgram('dpkg', ['--configure', '-a'], { env });
    await runProgram('apt-get', ['update']);
    const args = ['install', '--fix-broken', '-y', '--no-install-recommends', ...packages];
    await runProgramOrThrow('apt-get', args, { env }).catch((error) => logStatus(topic, messageOf(error)));
  };
  await runTimed(topic, `apt-get install ${packages.join(' ')}`, () => alone('apt-get', install));
}

/**
 * Extracts a program from its Debian package, which needs neither a system installation nor root.
 * @param {string} name Name of the package.
 * @param {string} program
 * @param {string} folder Folder that receives the program.
 * @param {string} [requiredVersion] Default: any version.
 */
export async function extractDebianProgram(name, program, folder, requiredVersion) {
  const temporary = mkdtempSync(join(tmpdir(), 'debian-'));
  try {
    // apt downloads as an unprivileged user, who needs write access here.
    chmodSync(temporary, 0o777);
    // The download fails if another installation is updating the package lists.
    await alone('apt-get', () => downloadPackage(name, requiredVersion, temporary));
    const file = readdirSync(temporary).find((each) => each.endsWith('.deb')) ?? '';
    await runProgramOrThrow('dpkg', ['-x', join(temporary, file), join(temporary, 'files')]);
    const candidatePaths = ['usr/bin', 'usr/sbin'].map((each) => join(temporary, 'files', each, program));
    const path = candidatePaths.find((each) => existsSync(each));
    if (path === undefined) throw new Error(`${file} does not contain ${program}`);
    copyFileSync(path, join(folder, program));
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

/**
 * @param {string} name
 * @param {string | undefined} requiredVersion
 * @param {string} folder
 */
async function downloadPackage(name, requiredVersion, folder) {
  if (!(await readCandidateVersion(name)) && process.getuid?.() === 0) await runProgram('apt-get', ['update']);
  const version = await readCandidateVersion(name);
  if (version === undefined) throw new Error('the package is not available');
  if (requiredVersion !== undefined && !version.startsWith(`${requiredVersion}-`))
    throw new Error(`the package has version ${version}`);
  await runProgramOrThrow('apt-get', ['download', name], { cwd: folder });
}

/** @param {string} name */
async function readCandidateVersion(name) {
  const { output } = await runProgram('apt-cache', ['policy', name], { env: { LC_ALL: 'C' } });
  const version = /Candidate: (?:\d+:)?(\S+)/.exec(output)?.[1];
  return version === '(none)' ? undefined : version;
}
