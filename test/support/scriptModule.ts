import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { repositoryRoot } from './servers/tools';

/**
 * Imports a module by its path relative to scripts/. `T` is the module's `typeof import`. The scripts are ES modules,
 * whereas the tests are compiled to CommonJS.
 */
export async function scriptModule<T>(path: string): Promise<T> {
  return (await import(pathToFileURL(join(repositoryRoot, 'scripts', path)).href)) as T;
}
