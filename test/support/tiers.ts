import { natsServerVersions } from './servers/tools';

/**
 * Returns the title suffix ` @full`, which keeps a suite out of the quick tier even if its tests are tagged `@quick`, or
 * an empty string for the newest server version.
 */
export function tierSuffixFor(version: string): string {
  return version === natsServerVersions.at(-1) ? '' : ' @full';
}

/** Returns the title suffix ` @matrix`, which leaves a combination to the weekly matrix, unless the full tier needs it. */
export function matrixUnless(isInFullTier: boolean): string {
  return isInFullTier ? '' : ' @matrix';
}
