import { findContextNameProblem, formatUrlForDisplay } from '../../../engine';
import { isLoopbackAddress } from '../../../engine/helpers';

/** Returns an unused context name for a valid `url`: the host of its first address, or `local` for this computer. */
export function suggestContextName(url: string, existingNames: ReadonlySet<string>): string {
  // The display form has no credentials.
  const [, host = ''] = /^(?:\w+:\/\/)?(\[.*?\]|[^:/,]*)/.exec(formatUrlForDisplay(url).toLowerCase()) ?? [];
  const isUsable = /^[\w.-]+$/.test(host) && findContextNameProblem(host) === undefined;
  const base = isLoopbackAddress(host) ? 'local' : isUsable ? host : 'nats';
  let name = base;
  for (let number = 2; existingNames.has(name); number += 1) name = `${base}-${number}`;
  return name;
}
