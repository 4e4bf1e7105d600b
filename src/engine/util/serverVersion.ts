/** Checks whether a server version is 2.`minor`.`patch` or later. An unparsable version counts as the oldest. */
export function isServerVersionAtLeast(version: string, minor: number, patch = 0): boolean {
  const match = /^v?(\d+)\.(\d+)\.(\d+)/.exec(version);
  if (match === null) return false;
  const [actualMajor, actualMinor, actualPatch] = [Number(match[1]), Number(match[2]), Number(match[3])];
  if (actualMajor !== 2) return actualMajor > 2;
  return actualMinor > minor || (actualMinor === minor && actualPatch >= patch);
}

/** Returns the minor number of a 2.x server version, or 0 if the version cannot be parsed. */
export function minorVersionOf(version: string): number {
  return Number(/^v?2\.(\d+)\./.exec(version)?.[1] ?? 0);
}

/** Returns the older of two versions. An unparsable version counts as the oldest. */
export function olderVersionOf(a: string, b: string): string {
  const [, minor, patch] = /^v?2\.(\d+)\.(\d+)/.exec(b) ?? [];
  return isServerVersionAtLeast(a, Number(minor ?? 0), Number(patch ?? 0)) ? b : a;
}
