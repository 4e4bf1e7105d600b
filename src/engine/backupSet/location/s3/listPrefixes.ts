import { joinPath } from '../../../storage/address';
import { type RequestOptions, type StoredFile } from '../../../storage/storage';
import { storageOf } from '../../../storage/storageOf';
import type { FileStates } from '../location';
import { hasManifestObject } from './uploadMarker';

/** Number of objects in a full page of a listing. */
const pageSize = 1000;
/** Number of pages in a row that hold no whole prefix, after which the remaining prefixes count as large too. */
const maxWastedPages = 2;

/** The objects of the prefixes that one page of a listing holds completely. */
export interface PrefixPage {
  filesByName: Map<string, FileStates>;
  /** Time of the listing by the store's clock, in milliseconds since 1970. */
  time: number;
}

/**
 * Lists the objects of many prefixes in a folder, with one request for about 1,000 objects. Each page starts at the next
 * required prefix, so prefixes without objects cost nothing. A prefix that fills a whole page is omitted.
 *
 * @param names The prefixes to report if a page holds them.
 * @throws BackupError An error of the storage.
 */
export async function* listPrefixes(
  folder: string,
  names: readonly string[],
  { signal, isRequired = () => true }: RequestOptions & { isRequired?: (name: string) => boolean },
): AsyncGenerator<PrefixPage, void> {
  // A store orders keys by their UTF-8 bytes. For ASCII names, that is the order of strings.
  const starts = names
    .filter((name) => /^[ -~]+$/.test(name))
    .map((name) => `${name}/`)
    .sort();
  let wastedPages = 0;
  for (let at = 0; at < starts.length && wastedPages < maxWastedPages; at++) {
    const start = starts[at]!;
    if (!isRequired(start.slice(0, -1))) continue;
    const after = markerBefore(start.slice(0, -1));
    const options = { signal, recursive: true, after, maxFiles: pageSize };
    const { files, time, continuesAfter } = await storageOf(folder).list(folder, options);
    // SeaweedFS orders folders by their names, so `a/` precedes `a-1/`. A prefix must be in the page by both orders.
    const isWhole = (each: string, name = each.slice(0, -1)) =>
      name > after && (continuesAfter === undefined || (each < continuesAfter && name < continuesAfter.split('/')[0]!));
    const whole = starts.slice(at).filter((each) => isWhole(each));
    const filesByName = new Map(whole.map((each) => [each.slice(0, -1), new Map<string, StoredFile>()]));
    for (const file of files) {
      const slash = file.name.indexOf('/');
      if (slash > 0) filesByName.get(file.name.slice(0, slash))?.set(file.name.slice(slash + 1), file);
    }
    // A store that orders or skips keys in another way must not make sets disappear.
    const [empty] = [...filesByName].find(([, found]) => found.size === 0) ?? [];
    if (empty !== undefined && (await hasManifestObject(joinPath(folder, empty)))) return;
    yield { filesByName, time };
    wastedPages = whole.length === 0 ? wastedPages + 1 : 0;
    at = Math.max(at, starts.indexOf(whole.at(-1) ?? start));
  }
}

/** Returns a key shortly before an ASCII name. With the name itself as the marker, SeaweedFS skips the folder of that name. */
function markerBefore(name: string): string {
  const previous = String.fromCharCode(name.charCodeAt(name.length - 1) - 1);
  // Services treat a slash or a control character in a marker specially.
  return name.slice(0, -1) + (previous === '/' || previous < ' ' ? '' : `${previous}~`);
}
