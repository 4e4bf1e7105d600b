// Programs for the full tier, whose version does not matter. Debian packages with a service are only unpacked.
import { getAnyVersion } from './anyVersion.mjs';
import { findOnPath } from './onPath.mjs';
import { extractDebianProgram, installDebianPackages } from './sources/debian.mjs';

/** Returns the path of the SOCKS5 proxy. Throws `UnavailableError`. */
export const getMicrosocks = () => getDebianProgram('microsocks', 'microsocks', ['microsocks']);

/** Returns the path of Prometheus's checking tool, which newer distributions package separately. Throws `UnavailableError`. */
export const getPromtool = () => getDebianProgram('promtool', 'prometheus', ['promtool', 'prometheus']);

/**
 * Returns the path of an MQTT client. Its package is installed, because it needs shared libraries. Throws `UnavailableError`.
 * @param {'mosquitto_pub' | 'mosquitto_sub'} name
 */
export async function getMosquittoClient(name) {
  const findClient = () => process.env[name.toUpperCase()] || findOnPath(name)[0];
  await installDebianPackages(name, ['mosquitto-clients'], findClient);
  return await getDebianProgram(name, 'mosquitto', []);
}

/** Returns the path of `jq`. Its package is installed, because it needs shared libraries. Throws `UnavailableError`. */
export async function getJq() {
  await installDebianPackages('jq', ['jq'], () => process.env['JQ'] || findOnPath('jq')[0]);
  return await getDebianProgram('jq', 'jq', []);
}

/** Returns whether `strace` is on the `PATH`, after installing it if that is possible. */
export async function ensureStrace() {
  const findStrace = () => findOnPath('strace')[0];
  await installDebianPackages('strace', ['strace'], findStrace);
  return findStrace() !== undefined;
}

/**
 * @param {string} name Name of the program. In uppercase, it is the variable that can override the path.
 * @param {string} formula Homebrew formula.
 * @param {string[]} packages Debian packages to try, in order.
 */
function getDebianProgram(name, formula, packages) {
  const sources = packages.map((each) => ({
    label: `the Debian package ${each}`,
    install: (/** @type {string} */ folder) => extractDebianProgram(each, name, folder),
  }));
  return getAnyVersion({ name, variable: name.toUpperCase(), cacheName: 'debian', formula, sources });
}
