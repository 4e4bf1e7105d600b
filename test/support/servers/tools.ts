import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { minorVersionOf } from '../../../src/engine/util/serverVersion';

interface ToolVersions {
  natsServer: string[];
  natsServerBetween: string[];
  natsCli: string;
  natsCliOld: string;
}

export const repositoryRoot = join(__dirname, '..', '..', '..', '..');

const versions = JSON.parse(readFileSync(join(repositoryRoot, 'scripts', 'versions.json'), 'utf8')) as ToolVersions;
const missingServerVersions = new Set((process.env['JETSTREAM_TEST_MISSING_SERVERS'] ?? '').split(',').filter(Boolean));

/** Server versions under test: the oldest supported, the newest with archive V1, and the newest with archive V2. */
export const natsServerVersions: readonly string[] = versions.natsServer.filter(
  (version) => !missingServerVersions.has(version),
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
  return resolveToolPath(`NATS_SERVER_${version.replaceAll('.', '_')}`, 'nats-server', version);
}

/** Returns the path of the NATS CLI that is used to test backup interoperability. */
export function natsCliPath(): string {
  return resolveToolPath('NATS_CLI', 'nats', versions.natsCli);
}

/** Returns the path of the last NATS CLI version that wrote configuration backups (`nats backup`). */
export function oldNatsCliPath(): string {
  return resolveToolPath('NATS_CLI_OLD', 'nats', versions.natsCliOld);
}

function resolveToolPath(variable: string, name: string, version: string): string {
  const configuredPath = process.env[variable];
  if (configuredPath && !isAbsolute(configuredPath))
    throw new Error(`${variable} is ${configuredPath}: give the program's absolute path.`);
  if (configuredPath) return configuredPath;
  const file = process.platform === 'win32' ? `${name}.exe` : name;
  const path = join(cacheFolder(), name, version, file);
  if (existsSync(path)) return path;
  throw new Error(`${name} ${version} is not in the cache (${path}). "npm test" fetches it; or set ${variable}.`);
}

function cacheFolder(): string {
  const configuredFolder = process.env['JETSTREAM_BACKUP_CACHE'];
  return resolve(
    configuredFolder || join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'jetstream-backup-dev'),
  );
}
