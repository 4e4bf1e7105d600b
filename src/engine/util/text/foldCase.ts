const printableAsciiPattern = /^[\x20-\x7e]*$/;

/**
 * Folds case and Unicode form at least as aggressively as a file system does. Lowercases first, because only that maps
 * `ẞ` to `ß`.
 */
export function foldCase(name: string): string {
  if (printableAsciiPattern.test(name)) return name.toLowerCase();
  return name.normalize('NFD').toLowerCase().toUpperCase().toLowerCase().normalize('NFD');
}
