// Further S3 servers for the full tier. Sources, in order: a variable, the cache and conda-forge. PATH is not searched,
// because the tests depend on the behavior of the pinned versions, and `mc` is often the Midnight Commander.
import versions from '../versions.json' with { type: 'json' };
import { getAnyVersion } from './anyVersion.mjs';
import { condaForgeSources } from './sources/condaForge.mjs';

/** Returns the path of the MinIO server. Throws `UnavailableError`. */
export const getMinio = () => getPinned('minio', 'MINIO', 'minio-server', versions.minio);

/** Returns the path of MinIO's client, which creates users and quotas. Throws `UnavailableError`. */
export const getMinioClient = () => getPinned('mc', 'MINIO_CLIENT', 'minio-client', versions.minioClient);

/** Returns the path of Garage. Throws `UnavailableError`. */
export const getGarage = () => getPinned('garage', 'GARAGE', 'garage', versions.garage);

/**
 * @param {string} name Name of the program.
 * @param {string} variable Environment variable that can override the path.
 * @param {string} condaPackage
 * @param {string} version
 */
function getPinned(name, variable, condaPackage, version) {
  return getAnyVersion({ name, variable, cacheName: version, sources: condaForgeSources(condaPackage, version, name) });
}
