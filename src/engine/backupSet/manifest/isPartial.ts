import type { ManifestStream } from './manifest';

/**
 * Whether a stream's backup was kept although it lacks consumers or subjects; its `error` says which. The configuration of a
 * memory stream that its server cannot snapshot has an error too, but is complete as a configuration backup.
 */
export function isPartial({ outcome, error }: Pick<ManifestStream, 'outcome' | 'error'>): boolean {
  if (error === undefined) return false;
  return outcome === 'backedUp' || (outcome === 'configurationOnly' && error.code !== 'notSupported');
}
