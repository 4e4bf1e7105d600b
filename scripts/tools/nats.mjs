import versions from '../versions.json' with { type: 'json' };
import { getBinary } from './binary.mjs';
import { natsCliRelease, natsServerRelease } from './natsReleases.mjs';

/**
 * Returns the name of the environment variable that holds the path of a nats-server version, for the scripts and the
 * tests.
 * @param {string} version
 */
export function natsServerVariable(version) {
  return `NATS_SERVER_${version.replaceAll('.', '_')}`;
}

/**
 * Returns the path of a nats-server binary. Throws `UnavailableError`.
 * @param {string} version A version from versions.json.
 */
export function getNatsServer(version) {
  return getBinary({
    name: 'nats-server',
    version,
    variable: natsServerVariable(version),
    release: natsServerRelease(version),
    goPackage: 'github.com/nats-io/nats-server/v2',
    debianPackage: 'nats-server',
  });
}

/** Returns the path of the NATS CLI. Throws `UnavailableError`. */
export function getNatsCli() {
  return getNatsCliBinary(versions.natsCli, 'NATS_CLI');
}

/**
 * Returns the path of the last NATS CLI version that wrote configuration backups (`nats backup`). Throws
 * `UnavailableError`.
 */
export function getOldNatsCli() {
  return getNatsCliBinary(versions.natsCliOld, 'NATS_CLI_OLD');
}

/**
 * @param {string} version
 * @param {string} variable
 */
function getNatsCliBinary(version, variable) {
  return getBinary({
    name: 'nats',
    version,
    variable,
    release: natsCliRelease(version),
    goPackage: 'github.com/nats-io/natscli/nats',
  });
}
