import type { StreamListing } from '../../model';

const probeNamePattern = /^placement-check-[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

/** Returns a unique name for an empty, temporary stream that tests a cluster's placement or free storage. */
export function createProbeName(): string {
  return `placement-check-${crypto.randomUUID()}`;
}

export function isProbeName(stream: string): boolean {
  return probeNamePattern.test(stream);
}

/** Returns a listing without the probes. A probe is often deleted before it has a leader, so it looks like an outage. */
export function withoutProbes(listing: StreamListing): StreamListing {
  return {
    ...listing,
    streams: listing.streams.filter(({ config }) => !isProbeName(config.name)),
    offline: listing.offline.filter(({ config }) => !isProbeName(config.name)),
    missing: listing.missing.filter((name) => !isProbeName(name)),
  };
}
