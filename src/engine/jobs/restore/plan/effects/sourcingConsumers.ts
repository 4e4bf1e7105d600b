import { filterSubjectsOf } from '../../../../config/fields/consumerSettings';
import { originStreamNamesOf } from '../../../../config/names/origins';
import { isSourcingConsumer } from '../../../../config/names/serverOwned';
import type { ConsumerSnapshot, StreamConfig } from '../../../../model';
import { objectOf, textOf } from '../../../../nats/api/replies';
import type { PlannedUpload } from '../restorePlan';

/** The account and JetStream domain of a stream. A field is undefined if it is unknown. No domain is an empty string. */
export interface StreamLocation {
  account: string | undefined;
  domain: string | undefined;
}

/** A consumer that the server created for a mirror or sourcing stream, which is its reader. */
interface SourcingConsumer {
  name: string;
  subjects: string[];
  reader: { stream: string; account: string; domain: string };
}

interface SourcingConsumerPlan {
  /** Names of the consumers to delete after the restore. */
  staleConsumers: string[];
  warnings: string[];
  /** Warnings about kept consumers, which the user may have to delete. */
  nextSteps: string[];
}

/** Returns the sourcing consumers of a backup that keep the restored stream from removing messages. */
export function findSourcingConsumers({ config, summary, source }: PlannedUpload): SourcingConsumer[] {
  if ((config.retention ?? 'limits') === 'limits') return [];
  return [...summary.consumers, ...source.missingConsumers]
    .filter((consumer) => isSourcingConsumer(consumer.config) && consumer.config.durable_name !== undefined)
    .map(toSourcingConsumer);
}

/**
 * Decides what happens to the sourcing consumers of a work queue or interest stream (2.14+). The server derives such a
 * consumer's name from its reader's name, account and domain. If one of those changes, the reader creates another
 * consumer, and the restored one keeps every message in the stream indefinitely.
 *
 * A stale consumer is deleted only from a work queue. On an interest stream, that would also delete the messages that
 * the reader has not copied yet.
 *
 * @param streams The mirrors and sourcing streams that the account has after the restore.
 */
export function planSourcingConsumers(
  upload: PlannedUpload,
  target: StreamLocation,
  streams: readonly StreamConfig[],
): SourcingConsumerPlan {
  const { name: stream, retention } = upload.config;
  const consumers = findSourcingConsumers(upload);
  const readers = new Set(streams.filter((each) => originStreamNamesOf(each).includes(stream)).map(({ name }) => name));
  const isInUse = ({ reader }: SourcingConsumer) =>
    readers.has(reader.stream) &&
    reader.account === (target.account ?? reader.account) &&
    reader.domain === (target.domain ?? reader.domain);
  const servedReaders = new Set(consumers.filter(isInUse).map(({ reader }) => reader.stream));
  const plan: SourcingConsumerPlan = { staleConsumers: [], warnings: [], nextSteps: [] };
  for (const { name, reader } of consumers.filter((consumer) => !isInUse(consumer))) {
    const hasMoved = readers.has(reader.stream) && !servedReaders.has(reader.stream);
    const isStale = hasMoved || stream !== upload.source.name;
    const domain = reader.domain === '' ? '' : ` in domain ${reader.domain}`;
    const owner = `The server created consumer ${name} of ${stream} for stream ${reader.stream} of account ${reader.account}${domain}.`;
    if (isStale && retention === 'workqueue') {
      plan.staleConsumers.push(name);
      plan.warnings.push(`${owner} The restore deletes this consumer, because it would keep the queue from emptying.`);
      continue;
    }
    const condition = hasMoved
      ? `once ${reader.stream} has created its new consumer`
      : `if ${reader.stream} will not read from ${stream} again`;
    plan.nextSteps.push(`${owner} ${stream} keeps every message for this consumer, so delete it ${condition}.`);
  }
  return plan;
}

function toSourcingConsumer({ name, config }: ConsumerSnapshot): SourcingConsumer {
  const prefix = name.startsWith('JS_MIRROR_') ? '_nats.mirror' : '_nats.src';
  const read = (key: string) => textOf(objectOf(config['metadata'])[`${prefix}.${key}`]);
  return {
    name,
    subjects: filterSubjectsOf(config),
    reader: { stream: read('stream'), account: read('acc'), domain: read('domain') },
  };
}
