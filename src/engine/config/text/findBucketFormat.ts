import { dirname } from 'node:path';
import { parseJsonTree } from '../../util/json/jsonc';
import { ConfigurationError } from './configurationError';

/** Options that only a key-value bucket has, in lowercase and without underscores. */
const keyValueFields = ['history', 'maxvaluesize', 'limitmarkerttl'];

/** The other options of buckets. The settings of an S3 bucket have further fields, such as `region`. */
const sharedFieldPattern =
  /^(bucket|description|ttl|maxage|maxbytes|maxbucketsize|storage|(num)?replicas|placement|compression|metadata)$/;

/** Returns an error that says how to get a stream file, if a text has the options with which a client creates a bucket. */
export function findBucketFormat(text: string, file: string): ConfigurationError | undefined {
  const root = /"bucket"\s*:/i.test(text) ? parseJsonTree(text) : undefined;
  if (root?.type !== 'object') return undefined;
  const fields = new Map<string, unknown>();
  for (const { children: [name, value] = [] } of root.children ?? [])
    fields.set(String(name?.value).toLowerCase().replaceAll('_', ''), value?.value);
  const bucket = fields.get('bucket');
  if (typeof bucket !== 'string' || !/^[\w-]+$/.test(bucket)) return undefined;
  const isKeyValue = keyValueFields.some((name) => fields.has(name));
  if (!isKeyValue && ![...fields.keys()].every((name) => sharedFieldPattern.test(name))) return undefined;
  const streams = isKeyValue ? [`KV_${bucket}`] : [`KV_${bucket}`, `OBJ_${bucket}`];
  const problem =
    `was not read, because it has a client's options for bucket ${bucket} instead of a stream configuration. ` +
    `Create the bucket, then save the configuration of its stream ${streams.join(' or ')}, and use that file instead.`;
  const goal = `save the stream file of bucket ${bucket} once it exists`;
  const step = { kind: 'saveConfiguration' as const, streams, directory: dirname(file), goal };
  return new ConfigurationError('notABackup', file, problem, undefined, isKeyValue ? { steps: [step] } : {});
}
