import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { minorVersionOf } from '../../../src/engine/util/serverVersion';

interface ToolVersions {
  natsServer: string[];
  natsServerBetween: string[];
  natsCli: string;
  natsCliOld: string;
}

export const repositoryRoot = join(__dirname, '..', '..', '..', '..');

const versions = JSON.parse(readFileSync(join(repositoryRoot, 'scripts', 'versions.json'), 'utf8')) as ToolVersions;
/** Variables of the programs that the runner could not install. */
const missingPrograms = new Set(process.env['JETSTREAM_TEST_MISSING_PROGRAMS']?.split(','));
const serverVariableOf = (version: string) => `NATS_SERVER_${version.replaceAll('.', '_')}`;

/** Server versions under test: the oldest supported, the newest with archive V1, and the newest with archive V2. */
export const natsServerVersions: readonly string[] = versions.natsServer.filter(
  (version) => !missingPrograms.has(serverVariableOf(version)),
);

/**
 * Latest patch release of each minor server version between those in {@link natsServerVersions}. The runner does not
 * fetch these versions.
 */
export const intermediateServerVersions: readonly string[] = versions.natsServerBetween;

/** Newest server version under test. A test names a version literally only if it needs the behavior of that release. */
export const newestVersion = versions.natsServer.at(-1) ?? '';

/** Newest server version under test that writes archive V1. */
export const newestV1Version = versions.natsServer.findLast((version) => !hasArchiveV2(version)) ?? '';

/** Returns the version under test that has the same minor version as a release, such as the one that wrote a fixture. */
export function findTestedPatchVersion(release: string): string {
  const version = versions.natsServer.find((each) => minorVersionOf(each) === minorVersionOf(release));
  if (version === undefined) throw new Error(`scripts/versions.json has no patch release of nats-server ${release}.`);
  return version;
}

/** Returns whether a server version writes and reads archive V2. */
export function hasArchiveV2(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return major > 2 || minor >= 15;
}

export function natsServerPath(version: string): string {
  return resolveToolPath(serverVariableOf(version), 'nats-server', version);
}

/** Returns the path of the NATS CLI that is used to test backup interoperability. */
export function natsCliPath(): string {
  return resolveToolPath('NATS_CLI', 'nats', versions.natsCli);
}

/** Returns the path of the last NATS CLI version that wrote configuration backups (`nats backup`). */
export function oldNatsCliPath(): string {
  return resolveToolPath('NATS_CLI_OLD', 'nats', versions.natsCliOld);
}

/** Variables of the programs that tests have used since the reporter last cleared the set. */
export const usedPrograms = new Set<string>();

/** Returns the path in a variable. Without one, this blocks until the program is installed. */
function resolveToolPath(variable: string, name: string, version: string): string {
  usedPrograms.add(variable);
  if (missingPrograms.has(variable))
    throw new Error(`${name} ${version} could not be installed. Set ${variable} to its path.`);
  const installer = join(repositoryRoot, 'scripts', 'tools', 'installNatsProgram.mjs');
  const install = () => execFileSync(process.execPath, [installer, name, version], { encoding: 'utf8' });
  const path = (process.env[variable] ||= install().trimEnd().split('\n').at(-1) ?? '');
  if (!isAbsolute(path)) throw new Error(`${variable} is ${path}: give the program's absolute path.`);
  return path;
}
