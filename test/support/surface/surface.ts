import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { repositoryRoot } from '../servers/tools';
import type { Definitions, Schema } from './schema';

/** Everything that other programs can depend on. Each name and key starts with its kind, such as `command` or `setting`. */
export interface Surface {
  /** Command ids, view ids, chat reference names and exported types. */
  names: string[];
  /** Values that programs pass in: API options, settings, task definitions and chat tool inputs. */
  inputs: Record<string, Schema>;
  /** Values that programs read: API results and errors, and the JSON output of the command-line tool. */
  outputs: Record<string, Schema>;
  definitions: Definitions;
}

/** Folder that holds the recorded public interface of each release, as `<release>.json`. */
export const surfaceFolder = join(repositoryRoot, 'test', 'fixtures', 'surface');

/** Returns the recorded public interface of each release, paired with the release name. Throws if none is recorded. */
export function readRecordedSurfaces(): [release: string, surface: Surface][] {
  const files = readdirSync(surfaceFolder).filter((file) => file.endsWith('.json'));
  if (files.length === 0) throw new Error(`${surfaceFolder} has no recorded release`);
  return files.map((file) => [
    basename(file, '.json'),
    JSON.parse(readFileSync(join(surfaceFolder, file), 'utf8')) as Surface,
  ]);
}
