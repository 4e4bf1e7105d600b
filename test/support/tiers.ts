import { natsServerVersions } from './servers/tools';

/** Returns a title suffix that keeps a slow suite in the quick tier only for the newest server version. */
export function tierSuffixFor(version: string): string {
  return version === natsServerVersions.at(-1) ? '' : ' @full';
}
