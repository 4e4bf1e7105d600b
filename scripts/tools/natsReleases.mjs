// Download addresses of official releases. The names follow `archives` in each project's .goreleaser.yml.

/**
 * @typedef {object} ReleaseTarget
 * @property {string} origin Host that serves the releases.
 * @property {NodeJS.Platform} platform
 * @property {NodeJS.Architecture} arch
 */

/** @type {ReleaseTarget} */
const hostDefaults = { origin: 'https://github.com', platform: process.platform, arch: process.arch };

/** Architectures that releases name differently than Node does. */
const architectureNames = new Map([
  ['x64', 'amd64'],
  ['ia32', '386'],
  ['arm', 'arm7'],
  ['ppc64', 'ppc64le'],
]);

/**
 * Returns the release of nats-server: a `.zip` for Windows, otherwise a `.tar.gz`.
 * @param {string} version
 * @returns {import('./sources/download.mjs').Release}
 */
export function natsServerRelease(version, target = hostDefaults) {
  const format = target.platform === 'win32' ? 'zip' : 'tar.gz';
  const folder = `${target.origin}/nats-io/nats-server/releases/download/v${version}`;
  return { url: `${folder}/nats-server-v${version}-${platformName(target)}.${format}`, sums: `${folder}/SHA256SUMS` };
}

/**
 * Returns the release of the NATS CLI: a `.zip` for every system.
 * @param {string} version
 * @returns {import('./sources/download.mjs').Release}
 */
export function natsCliRelease(version, target = hostDefaults) {
  const folder = `${target.origin}/nats-io/natscli/releases/download/v${version}`;
  return { url: `${folder}/nats-${version}-${platformName(target)}.zip`, sums: `${folder}/SHA256SUMS` };
}

/** @param {ReleaseTarget} target */
function platformName({ platform, arch }) {
  return `${platform === 'win32' ? 'windows' : platform}-${architectureNames.get(arch) ?? arch}`;
}
