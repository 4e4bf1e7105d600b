import { isObject } from '../../util/isObject';
import type { Manifest } from './manifest';

/** Returns whether a stream that a backup covers had lost data that was neither restored nor accepted at that time. */
export function isAfterLoss({ verdict, streams, options }: Manifest): boolean {
  const findings: unknown = verdict?.['findings'];
  const open = (Array.isArray(findings) ? findings : [])
    .filter(isObject)
    .filter(({ kind, restoredAt, isAccepted }) => (kind === 'reset' || kind === 'lost') && !restoredAt && !isAccepted);
  if (open.length === 0) return false;
  const names = new Set<unknown>(streams.map(({ name }) => name));
  return options['streams'] === undefined || open.some(({ stream }) => names.has(stream));
}
