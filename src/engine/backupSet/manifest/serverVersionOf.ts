import type { Manifest } from './manifest';

/** Returns the version of the server that wrote a set. It is unknown without a manifest, and for a salvaged set. */
export function serverVersionOf(manifest: Manifest | undefined): string | undefined {
  return manifest?.server.version === '' ? undefined : manifest?.server.version;
}
