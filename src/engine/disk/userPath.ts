import { existsSync } from 'node:fs';
import { isAbsolute, join, normalize, resolve, sep } from 'node:path';
import { BackupError } from '../errors';
import { findHomeFolder } from './userFolders';

/** Matches the prefixes that are expanded. */
const prefixPattern = /^(?:~(?=$|[/\\])|\$\{userHome\}|\$\{workspaceFolder\})/;
/** Matches a path up to the end of the last name with a variable: `${name}`, or a leading `$NAME` or `%NAME%`. */
const variablePattern = /^(?:.*(\$\{[^}]*\})[^/\\]*|(\$[A-Z_]+|%[A-Z_]+%)(?=$|[/\\]))/;

/** Matches the scheme of a URL or of a mistyped S3 address, but not a Windows drive letter. */
const urlSchemePattern = /^(?:[a-z][a-z\d+.-]+:\/\/|s3:)/i;

/** The folders that give a path its meaning. */
export interface PathBase {
  /** Absolute path of the folder that a relative path starts from. Undefined if there is none. */
  folder: string | undefined;
  /** Whether the path is used in VS Code, where `${workspaceFolder}` refers to `folder`. */
  isWorkspace: boolean;
}

/**
 * Expands a leading `~`, `${userHome}` or `${workspaceFolder}` in a path that a user wrote. A variable without a
 * value is kept.
 *
 * For VS Code, a path on a Windows drive is spelled as in `Uri.fsPath`, with backslashes and a lowercase drive letter.
 * The views and `when` clauses compare it as text with the paths from dialogs and the Explorer.
 */
export function expandUserPath(path: string, base: PathBase): string {
  const expanded = expandPrefix(path, base);
  const isOnDrive = isAbsolute(expanded) && /^[a-z]:/i.test(expanded);
  return base.isWorkspace && isOnDrive ? normalize(expanded).replace(/^./, (drive) => drive.toLowerCase()) : expanded;
}

function expandPrefix(path: string, { folder, isWorkspace }: PathBase): string {
  const [prefix] = prefixPattern.exec(path) ?? [];
  const value = prefix === '${workspaceFolder}' ? (isWorkspace ? folder : undefined) : findHomeFolder();
  if (prefix === undefined || value === undefined) return path;
  // The rest is appended without a separator, as VS Code does for `${workspaceFolder}-backups`.
  return resolve(value + path.slice(prefix.length));
}

/** Returns a variable in the path that cannot be expanded, unless a folder with that literal name exists. */
export function findUnsupportedVariable(path: string, base: PathBase): string | undefined {
  const expanded = expandPrefix(path, base);
  const prefixLength = expanded === path ? 0 : (prefixPattern.exec(path)?.[0].length ?? 0);
  const [upToVariable, braced, bare] = variablePattern.exec(path.slice(prefixLength)) ?? [];
  if (upToVariable === undefined) return undefined;
  const literal = resolve(base.folder ?? sep, expandUserPath(path.slice(0, prefixLength) + upToVariable, base));
  // Do not probe a network path, because on Windows any access authenticates with its host.
  return literal.startsWith('\\\\') || existsSync(literal) ? undefined : (braced ?? bare);
}

/**
 * Converts a local path that a user wrote to an absolute path. A caller that also accepts object storage must call
 * `parseAddress` first.
 *
 * @param option Name of the option, flag or setting, for the error.
 * @returns Undefined if the path needs a base folder and there is none.
 * @throws BackupError `invalidOption` if the path is a URL or has a variable that cannot be expanded.
 */
export function resolveUserPath(path: string, base: PathBase, option: string): string | undefined {
  assertNotUrl(path, option);
  const expanded = expandUserPath(path, base);
  const prefix = prefixPattern.exec(expanded)?.[0];
  if (prefix === '~' || prefix === '${userHome}') {
    const message = `Cannot expand ${prefix} in the path "${path}" of "${option}": this user has no home folder. Set HOME, or specify an absolute path.`;
    throw new BackupError('invalidOption', message, { option });
  }
  const absolute = isAbsolute(expanded) ? expanded : base.folder && join(base.folder, expanded);
  if (absolute === undefined) return undefined;
  const variable = findUnsupportedVariable(path, base);
  if (variable !== undefined) {
    const prefixes = base.isWorkspace ? '~, ${userHome} or ${workspaceFolder}' : '~ or ${userHome}';
    const message = `Cannot expand ${variable} in the path "${path}" of "${option}". Start the path with ${prefixes}, or write it without variables.`;
    throw new BackupError('invalidOption', message, { option });
  }
  return absolute;
}

/** Rejects a URL, which would otherwise become a local folder that the user believes to be on another machine. */
function assertNotUrl(path: string, option: string): void {
  const [scheme] = urlSchemePattern.exec(path) ?? [];
  if (scheme === undefined) return;
  const advice =
    scheme.toLowerCase() === 's3://'
      ? 'Specify a path on this computer.'
      : 'Specify a path on this computer or, for a backup location, an s3://bucket/prefix address.';
  throw new BackupError('invalidOption', `"${option}" cannot be a URL that starts with ${scheme}. ${advice}`, {
    option,
  });
}
