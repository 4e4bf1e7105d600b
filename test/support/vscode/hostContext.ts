import { writeContextFiles } from './contextFiles';

/** Writes a context file to the folder from which the extension under test reads contexts. */
export function writeContext(name: string, fields: object): void {
  const config = process.env['XDG_CONFIG_HOME'];
  if (!config) throw new Error('XDG_CONFIG_HOME is not set: tests must not touch the contexts of the current user');
  writeContextFiles(config, { [name]: fields });
}
