import type { Bucket, ConsumerConfig, JsonValue } from '../../model';
import { subjectPrefixOf } from '../../util/bucketNames';
import { isObject } from '../../util/isObject';
import { stringifyJson } from '../../util/json/losslessJson';
import type { MessageRecord } from './messageSource';
import { parseMetadataJson } from './objectMetadata';

/**
 * Moves the messages and consumers of a KV bucket or object store to another name. Headers are unchanged: those that
 * can contain a subject, such as `Nats-Expected-Last-Subject-Sequence-Subject`, have no effect once a message is stored.
 */
export class BucketRenamer {
  private readonly oldPrefix: string;
  private readonly newPrefix: string;

  constructor(
    private readonly from: Bucket,
    private readonly to: Bucket,
  ) {
    this.oldPrefix = subjectPrefixOf(from);
    this.newPrefix = subjectPrefixOf(to);
  }

  /** Returns the message with its new subject. A message outside the bucket's subjects is returned unchanged. */
  renameMessage(message: MessageRecord): MessageRecord {
    const { subjectKey } = message;
    if (!subjectKey.startsWith(this.oldPrefix)) return message;
    const subject = Buffer.from(this.renameSubject(subjectKey), 'latin1');
    const isMetadata = this.from.kind === 'object' && subjectKey.startsWith('M.', this.oldPrefix.length);
    return message.with(isMetadata ? { subject, body: this.renameInMetadata(message.body) } : { subject });
  }

  /** Returns a consumer configuration whose filters select the same messages under their new subjects. */
  renameConsumer(config: ConsumerConfig): ConsumerConfig {
    const rename = (filter: JsonValue) => (typeof filter === 'string' ? this.renameFilter(filter) : filter);
    const { filter_subject: filter, filter_subjects: filters } = config;
    return {
      ...config,
      ...(typeof filter === 'string' && { filter_subject: this.renameFilter(filter) }),
      ...(Array.isArray(filters) && { filter_subjects: filters.map(rename) }),
    };
  }

  private renameFilter(filter: string): string {
    const tokens = filter.split('.');
    const [first, second] = tokens;
    const selectsBucket = second === this.from.name && (first === '*' || this.oldPrefix.startsWith(`${first}.`));
    return selectsBucket ? [first, this.to.name, ...tokens.slice(2)].join('.') : filter;
  }

  private renameSubject(subject: string): string {
    return this.newPrefix + subject.slice(this.oldPrefix.length);
  }

  /**
   * Changes the bucket in an object's metadata, and in its link if that points into the same bucket. Clients publish to
   * the bucket that the metadata names, so deleting the object would otherwise delete it in the original bucket.
   */
  private renameInMetadata(body: Buffer): Uint8Array {
    const metadata = parseMetadataJson(body);
    if (metadata === undefined) return body;
    metadata['bucket'] = this.to.name;
    const link = isObject(metadata['options']) ? metadata['options']['link'] : undefined;
    if (isObject(link) && link['bucket'] === this.from.name) link['bucket'] = this.to.name;
    return Buffer.from(stringifyJson(metadata));
  }
}
