import { natsServerVersions } from './servers/tools';

/**
 * Returns the title suffix ` @full`, which excludes a suite from quick test runs, or an empty string for the newest
 * server version.
 */
export function tierSuffixFor(version: string): string {
  return version === natsServerVersions.at(-1) ? '' : ' @full';
}
