import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../servers/tools';
import type { Definitions, Schema } from './schema';

/** Everything that other programs can depend on. Each name and key starts with its kind, such as `command` or `setting`. */
export interface Surface {
  /** Command ids, view ids, chat reference names, exported types and exit codes. */
  names: string[];
  /** Values that programs pass in: API options, settings, task definitions, chat tool inputs and command lines. */
  inputs: Record<string, Schema>;
  /** Values that programs read: API results and errors, and the JSON output of the command-line tool. */
  outputs: Record<string, Schema>;
  definitions: Definitions;
}

/** The recorded surface of the latest release. */
export const surfaceFile = join(repositoryRoot, 'test', 'fixtures', 'surface.json');

export function readRecordedSurface(): Surface {
  return JSON.parse(readFileSync(surfaceFile, 'utf8')) as Surface;
}

/** Returns the last word of a surface's name or path, such as `tags` for `options restoreStream.tags[]`. */
export function shortNameOf(path: string): string {
  return listWords(path).at(-1)!;
}

/** Returns the words that the upgrade steps of the next release write in backticks. Only those names may break. */
export function readAnnouncedNames(
  changelog: string = readFileSync(join(repositoryRoot, 'CHANGELOG.md'), 'utf8'),
): Set<string> {
  const unreleased = changelog.split(/^## /m).find((section) => section.startsWith('Unreleased')) ?? '';
  const steps = unreleased.split(/^### /m).find((section) => section.startsWith('What to do')) ?? '';
  return new Set(steps.match(/`[^`]+`/g)?.flatMap(listWords));
}

function listWords(text: string): string[] {
  return text.match(/[\w-]+/g) ?? [];
}
