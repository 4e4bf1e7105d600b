// No server that runs locally has Amazon's archive storage classes. This proxy adds them to a real one, as the S3 API
// reference describes them for GetObject, HeadObject, ListObjectsV2 and ListObjectVersions.
import { isWithin, parseS3Address } from '../../../src/engine/storage/address';
import { errorReply, useFaultyProxy, type FaultHook, type FaultyProxy, type Reply } from './faultyProxy';

type StorageClass = 'GLACIER' | 'DEEP_ARCHIVE' | 'GLACIER_IR' | 'INTELLIGENT_TIERING';
type Restore = 'inProgress' | 'done';
/** An address, which includes everything below it, or a pattern for keys. */
type Objects = string | RegExp;

export interface ArchiveMock extends ArchiveRules {
  /** The proxy. Pass its `endpoint` to the engine. `inject` would remove the mock. */
  readonly proxy: FaultyProxy;
}

interface ArchiveRules {
  /** Applies the rules to the requests of a proxy. */
  readonly hook: FaultHook;
  /** How listings treat a request for the restore status. Amazon S3 reports it. */
  restoreStatus: 'reported' | 'ignored' | 'rejected';
  /** Moves objects to a storage class. With `INTELLIGENT_TIERING`, they are in its Archive Access tier. */
  readonly archive: (objects: Objects, storageClass?: StorageClass) => void;
  /** Acts like RestoreObject. By default, the restore has finished. */
  thaw(objects: Objects, restore?: Restore): void;
  reset(): void;
}

const expiry = new Date('2100-01-01T00:00:00Z');

/** Starts the proxy for the suite, and resets it before each test. Call this after `useS3Server`. */
export function useArchiveMock(server: { readonly endpoint: string }): ArchiveMock {
  const proxy = useFaultyProxy(server);
  const rules = createArchiveRules();
  beforeEach(() => {
    rules.reset();
    proxy().inject(rules.hook);
  });
  return Object.defineProperty(rules, 'proxy', { get: proxy }) as ArchiveMock;
}

export function createArchiveRules(): ArchiveRules {
  const classes: [Objects, StorageClass][] = [];
  const restores: [Objects, Restore][] = [];

  function editListing(reply: Reply, reportsRestores: boolean): Reply {
    const text = String(reply.body);
    const isEncoded = text.includes('<EncodingType>url<');
    const edited = text.replace(/<(Contents|Version)>(.*?)<\/\1>/gs, (entry, tag: string, fields: string) => {
      const listedKey = /<Key>(.*?)<\/Key>/s.exec(fields)?.[1] ?? '';
      const key = isEncoded ? decodeURIComponent(listedKey.replaceAll('+', ' ')) : listedKey;
      const storageClass = findLast(classes, key);
      if (storageClass === undefined) return entry;
      const restore = reportsRestores ? findLast(restores, key) : undefined;
      const until = restore === 'done' ? `<RestoreExpiryDate>${expiry.toISOString()}</RestoreExpiryDate>` : '';
      const status = `<RestoreStatus><IsRestoreInProgress>${restore !== 'done'}</IsRestoreInProgress>${until}</RestoreStatus>`;
      const others = fields.replace(/<StorageClass>.*?<\/StorageClass>/, '');
      return `<${tag}>${others}<StorageClass>${storageClass}</StorageClass>${restore ? status : ''}</${tag}>`;
    });
    return { ...reply, body: Buffer.from(edited) };
  }

  const hook: FaultHook = ({ method, key, headers }) => {
    if (method === 'GET' && key === '') {
      const isRequested = headers['x-amz-optional-object-attributes'] === 'RestoreStatus';
      if (isRequested && mock.restoreStatus === 'rejected') return errorReply(501, 'NotImplemented');
      return (reply) => editListing(reply, isRequested && mock.restoreStatus === 'reported');
    }
    const storageClass = findLast(classes, key);
    if (storageClass === undefined || (method !== 'GET' && method !== 'HEAD')) return undefined;
    const restore = findLast(restores, key);
    return (reply) => {
      if (reply.status >= 300) return reply;
      if (method === 'GET' && storageClass !== 'GLACIER_IR' && restore !== 'done') return rejectRead(storageClass);
      const ongoing = restore === 'done' ? `"false", expiry-date="${expiry.toUTCString()}"` : '"true"';
      const state = {
        'x-amz-storage-class': storageClass,
        ...(restore && { 'x-amz-restore': `ongoing-request=${ongoing}` }),
      };
      return { ...reply, headers: { ...reply.headers, ...state } };
    };
  };

  const mock: ArchiveRules = {
    hook,
    restoreStatus: 'reported',
    archive: (objects, storageClass = 'GLACIER') => void classes.push([objects, storageClass]),
    thaw: (objects, restore = 'done') => void restores.push([objects, restore]),
    reset() {
      classes.length = restores.length = 0;
      mock.restoreStatus = 'reported';
    },
  };
  return mock;
}

function findLast<Value>(rules: [Objects, Value][], key: string): Value | undefined {
  const matches = (objects: Objects) =>
    typeof objects === 'string'
      ? isWithin(`s3://${parseS3Address(objects).bucket}/${key}`, objects)
      : objects.test(key);
  return rules.findLast(([objects]) => matches(objects))?.[1];
}

function rejectRead(storageClass: StorageClass): Reply {
  const tier = storageClass === 'INTELLIGENT_TIERING' ? '<AccessTier>ARCHIVE_ACCESS</AccessTier>' : '';
  const message = `The operation is not valid for the object's ${tier === '' ? 'storage class' : 'access tier'}`;
  const fields = `<Message>${message}</Message><StorageClass>${storageClass}</StorageClass>${tier}`;
  const reply = errorReply(403, 'InvalidObjectState');
  return { ...reply, body: Buffer.from(String(reply.body).replace(/<Message>.*<\/Message>/, fields)) };
}
