import { mapYielding } from '../../util/async/eventLoopYielder';
import type { Catalog } from '../catalog';
import { isDeleted } from '../judgement/streamHistory';
import { judgeLiveStream, type LiveAccount } from '../liveState';

/**
 * Returns a text that changes whenever the live state can change the losses in a repair plan, at a fraction of
 * its cost. It is empty if no stream can have lost data.
 */
export async function fingerprintLosses(catalog: Catalog, live: LiveAccount): Promise<string> {
  const suspects = await mapYielding(catalog.histories, ([name, history]) => {
    const info = live.streams.get(name);
    if (!live.streams.has(name)) return isDeleted(history) ? [] : [`${name} missing`];
    const hasReset = info === undefined ? history.resets.length > 0 : judgeLiveStream(catalog, info, live)?.reset;
    return hasReset ? [`${name} ${info?.state.messages === 0}`] : [];
  });
  const lines = suspects.flat();
  if (lines.length === 0) return '';
  // The other streams decide whether a missing one was deleted or lost.
  await mapYielding(live.streams, ([name, info]) => lines.push(`${name} ${info?.created}`));
  return [live.isComplete, ...lines].join('\n');
}
