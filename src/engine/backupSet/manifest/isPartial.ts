import type { ManifestStream } from './manifest';

/**
 * Returns whether a stream's backup was kept although it lacks consumers or subjects, as described in its `error`. A
 * memory stream that its server cannot snapshot also has an error, but is complete as a configuration backup.
 */
export function isPartial({ outcome, error }: Pick<ManifestStream, 'outcome' | 'error'>): boolean {
  if (error === undefined) return false;
  return outcome === 'backedUp' || (outcome === 'configurationOnly' && error.code !== 'notSupported');
}
