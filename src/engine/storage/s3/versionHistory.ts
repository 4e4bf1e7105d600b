import { GetBucketVersioningCommand, ListObjectVersionsCommand } from '@aws-sdk/client-s3';
import { posix } from 'node:path';
import { BackupError, isCancelled } from '../../errors';
import { raceWithAbort } from '../../util/async/abort';
import type { StorageListing, StoredFile } from '../storage';
import { confirmArchived } from './archivedObjects';
import { captureHeaders, timeOf } from './commandHeaders';
import { statusOf } from './diagnoseFailure';
import {
  decodeKey,
  folderPrefixOf,
  parseObject,
  readPages,
  throwMalformed,
  toListing,
  type Entries,
  type Page,
} from './listObjects';
import type { S3Call } from './s3Bucket';

/** A version of an object, or a delete marker. `name` is the whole key. */
type Version = StoredFile & { id: string; isLatest: boolean };

interface Versions {
  objects: Version[];
  deleteMarkers: Version[];
}

/** The objects with one prefix, as they were at the chosen time. */
interface View {
  versionsByKey: Map<string, Version>;
  /** The chosen time, or that of the listing if it is earlier. */
  time: number;
  hasVersionIds: boolean;
}

/** Time in milliseconds for which a listing is reused. Versions can expire or be thawed. */
const maxViewAgeMs = 5 * 60_000;

/** Finds the versions of a bucket's objects that were current at one time. */
export class VersionHistory {
  private readonly viewsByPrefix = new Map<string, Promise<View>>();

  /** Whether a listing has shown that the bucket keeps versions. */
  private isVersioned = false;

  /** @param time Milliseconds since 1970, by the store's clock. */
  constructor(private readonly time: number) {}

  async list(call: S3Call, recursive: boolean): Promise<StorageListing> {
    const prefix = folderPrefixOf(call.key);
    const { versionsByKey, time } = await this.viewOf(call, prefix);
    const entries: Entries = { objects: [], prefixes: [] };
    for (const [key, version] of versionsByKey) {
      if (!key.startsWith(prefix)) continue;
      const slash = recursive ? -1 : key.indexOf('/', prefix.length);
      if (slash < 0) entries.objects.push(toFile(version));
      else entries.prefixes.push(key.slice(0, slash + 1));
    }
    return toListing(prefix, { ...entries, time });
  }

  async stat(call: S3Call): Promise<StoredFile | undefined> {
    const pinned = await this.pin(call);
    return pinned && (await confirmArchived(pinned, { ...pinned.version.file, name: posix.basename(call.key) }));
  }

  /** Returns the call with the version that it must read, or undefined if the object did not exist at the time. */
  async pin(call: S3Call): Promise<(S3Call & Required<Pick<S3Call, 'version'>>) | undefined> {
    const found = (await this.viewOf(call, call.key)).versionsByKey.get(call.key);
    return found && { ...call, version: { id: found.id, file: toFile(found) } };
  }

  private async viewOf(call: S3Call, prefix: string): Promise<View> {
    for (;;) {
      const shared = [...this.viewsByPrefix].find(([each]) => prefix.startsWith(each))?.[1];
      if (shared === undefined) return await this.startView(call, prefix);
      try {
        return await raceWithAbort(shared, call.signal, `Accessing ${call.path}`);
      } catch (error) {
        // If only the call that started the listing was canceled, this call starts another.
        if (!isCancelled(error) || call.signal.aborted) throw error;
      }
    }
  }

  private startView(call: S3Call, prefix: string): Promise<View> {
    const view = readView(call, prefix, this.time).then(async (found) => {
      if (!(this.isVersioned ||= found.hasVersionIds)) await assertVersioned(call);
      this.isVersioned = true;
      return found;
    });
    const forget = () => void this.viewsByPrefix.delete(prefix);
    this.viewsByPrefix.set(prefix, view);
    view.then(() => setTimeout(forget, maxViewAgeMs).unref(), forget);
    return view;
  }
}

function toFile({ name, size, modified, version, archived }: Version): StoredFile {
  return { name, size, modified, version, ...(archived && { archived }) };
}

async function readView(call: S3Call, prefix: string, time: number): Promise<View> {
  const view: View = { versionsByKey: new Map(), time, hasVersionIds: false };
  const decidedKeys = new Set<string>();
  // A service lists the versions of each key from the newest to the oldest, also across pages.
  for await (const page of readVersionPages(call, prefix)) {
    const { objects, deleteMarkers } = page.entries;
    view.time = Math.min(view.time, page.time);
    view.hasVersionIds ||= deleteMarkers.length > 0 || objects.some(({ id }) => id !== 'null');
    const findNewest = (versions: Version[]) => {
      const candidates = versions.filter(({ name, modified }) => modified <= time && !decidedKeys.has(name));
      return new Map(candidates.reverse().map((each) => [each.name, each]));
    };
    const markers = findNewest(deleteMarkers);
    for (const [key, version] of findNewest(objects)) {
      // The SDK loses the order between versions and markers, and Amazon S3 reports whole seconds. In a tie, the object
      // counts as deleted unless it is still current.
      if (version.isLatest || version.modified > (markers.get(key)?.modified ?? -Infinity))
        view.versionsByKey.set(key, version);
      decidedKeys.add(key);
    }
    for (const key of markers.keys()) decidedKeys.add(key);
  }
  return view;
}

function readVersionPages(call: S3Call, Prefix: string): AsyncGenerator<Page<Versions>> {
  return readPages(call, 'ListBucketVersions', async (client, options, from, attributes) => {
    const command = new ListObjectVersionsCommand({
      ...Object.fromEntries(new URLSearchParams(from)),
      ...attributes,
      Bucket: call.bucket.name,
      Prefix,
      EncodingType: 'url',
    });
    const headers = captureHeaders(command);
    const reply = await client.send(command, options);
    const { Versions = [], DeleteMarkers = [], IsTruncated, NextKeyMarker = '', EncodingType } = reply;
    if (IsTruncated === undefined) throwMalformed();
    const toVersion = (entry: (typeof Versions)[number]): Version => ({
      ...parseObject(entry, Prefix, EncodingType),
      id: entry.VersionId || 'null',
      isLatest: entry.IsLatest === true,
    });
    const entries = {
      objects: Versions.map(toVersion),
      deleteMarkers: DeleteMarkers.map((marker) => toVersion({ ...marker, Size: 0 })),
    };
    const markers = new URLSearchParams({ KeyMarker: decodeKey(NextKeyMarker, EncodingType) });
    if (reply.NextVersionIdMarker) markers.set('VersionIdMarker', reply.NextVersionIdMarker);
    const next = NextKeyMarker === '' ? '' : markers.toString();
    return { entries, next: IsTruncated ? next : undefined, time: timeOf(headers()) };
  });
}

/** Throws unless the bucket has or had versioning. Without it, a listing omits what was deleted or overwritten. */
async function assertVersioned(call: S3Call): Promise<void> {
  const status = await call.bucket.request(call, 'ListBucketVersions', async (client, options) => {
    try {
      return (await client.send(new GetBucketVersioningCommand({ Bucket: call.bucket.name }), options)).Status;
    } catch (error) {
      if (statusOf(error) === 403) return 'denied';
      throw error;
    }
  });
  if (status === 'Enabled' || status === 'Suspended') return;
  const cause =
    status === 'denied'
      ? 'it has no earlier versions, so the bucket probably never had versioning. To check that, the credentials need the permission s3:GetBucketVersioning'
      : 'the bucket has never had versioning, so it keeps no earlier versions';
  const text = `Could not read ${call.path} as of an earlier time: ${cause}. Read the current objects, or use another copy of the backups.`;
  throw new BackupError('storageUnavailable', text);
}
