/** Checks whether a server version is 2.`minor`.`patch` or later. An unparsable version counts as the oldest. */
export function isServerVersionAtLeast(version: string, minor: number, patch = 0): boolean {
  return compareVersions(parseVersion(version), [2, minor, patch]) >= 0;
}

/**
 * Checks whether a server has a change that was released in two minor versions at the same time, such as in 2.14.11 and
 * 2.15.4. Each release is given as `[minor, patch]`, the older one first.
 */
export function isServerPatchAtLeast(version: string, older: [number, number], newer: [number, number]): boolean {
  return isServerVersionAtLeast(version, ...(isServerVersionAtLeast(version, newer[0]) ? newer : older));
}

/** Returns whether a text is a release number, and so is safe in a URL and as a folder name. */
export function isPlainVersion(text: string): boolean {
  return /^\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(text);
}

/** Returns the minor number of a 2.x server version, or 0 if the version cannot be parsed. */
export function minorVersionOf(version: string): number {
  return Number(/^v?2\.(\d+)\./.exec(version)?.[1] ?? 0);
}

/** Returns the older of two versions. An unparsable version counts as the oldest. */
export function olderVersionOf(a: string, b: string): string {
  return compareVersions(parseVersion(a), parseVersion(b)) < 0 ? a : b;
}

type Version = readonly [major: number, minor: number, patch: number];

/** The rules for a single consumer test the same version dozens of times. */
let lastParsed: { text: string; version: Version } | undefined;

function parseVersion(text: string): Version {
  if (lastParsed?.text === text) return lastParsed.version;
  const [, major = 0, minor = 0, patch = 0] = /^v?(\d+)\.(\d+)\.(\d+)/.exec(text) ?? [];
  lastParsed = { text, version: [Number(major), Number(minor), Number(patch)] };
  return lastParsed.version;
}

function compareVersions(a: Version, b: Version): number {
  return a[0] - b[0] || a[1] - b[1] || a[2] - b[2];
}
