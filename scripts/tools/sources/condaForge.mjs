import { copyFileSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { executableName } from '../anyVersion.mjs';
import { findOnPath } from '../onPath.mjs';
import { runProgramOrThrow } from '../runProgram.mjs';

/**
 * Returns conda-forge as a source of a self-contained program, or no source if micromamba is not on PATH.
 * @param {string} name Name of the package.
 * @param {string} version
 * @param {string} program
 * @param {string} [platform] A conda platform, such as `win-64`. Default: that of this machine.
 * @returns {import('../anyVersion.mjs').Source[]}
 */
export function condaForgeSources(name, version, program, platform) {
  const [micromamba] = findOnPath('micromamba');
  if (micromamba === undefined) return [];
  const install = async (/** @type {string} */ folder) => {
    const prefix = join(folder, 'environment');
    const file = executableName(program);
    const channel = ['--override-channels', '--channel', 'conda-forge'];
    if (platform !== undefined) channel.push('--platform', platform);
    await runProgramOrThrow(micromamba, ['create', '--yes', '--prefix', prefix, ...channel, `${name}=${version}`]);
    const path = ['bin', 'Library/bin', '.'].map((each) => join(prefix, each, file)).find((each) => existsSync(each));
    if (path === undefined) throw new Error(`the package does not contain ${file}`);
    copyFileSync(path, join(folder, file));
    rmSync(prefix, { recursive: true, force: true });
  };
  return [{ label: `the conda-forge package ${name} ${version}`, install }];
}
