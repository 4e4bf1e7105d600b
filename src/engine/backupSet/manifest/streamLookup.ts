import { configFolder, dataFolder } from '../layout/layout';
import { assignStreamFileNameParts, parseConfigurationFileName } from '../layout/names';

/** Returns a function that maps the path of a file in a set to its stream. It builds its index on first use. */
export function createStreamLookup(manifest: {
  streams: readonly { name: string }[];
}): (path: string) => string | undefined {
  const names = manifest.streams.map(({ name }) => name);
  let streams: Map<string, string> | undefined;
  return (path) => {
    streams ??= new Map([...assignStreamFileNameParts(names)].map(([name, part]) => [part, name]));
    return streams.get(streamPartOfPath(path) ?? '');
  };
}

/** Extracts the escaped stream name from the path of a file in a set's `config` or `data` folder. */
function streamPartOfPath(path: string): string | undefined {
  const [folder, name = ''] = path.split('/');
  if (folder === configFolder) return parseConfigurationFileName(name)?.stream;
  return folder === dataFolder ? name : undefined;
}
