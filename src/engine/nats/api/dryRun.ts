import { BackupError } from '../../errors';
import type { ConsumerConfig, StreamConfig } from '../../model';
import { unusedName } from '../connection/readOnly';
import { refusalOf, serverCodes, type Refusal } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';
import { listOf, objectOf } from './replies';

/** What a server says to a configuration that it is only asked about. */
export type DryRunAnswer = { valid: true } | ({ valid: false } & Refusal);

/** An update of a consumer that is not there. */
const noSuchConsumer = 10149;

/**
 * Whether a server takes the configuration of a stream; nothing is made or changed. The request is an update of a stream
 * that nobody has, so that it cannot act whatever the body says: servers (2.9 to 2.15) read the body, check it as for a
 * stream that is made or changed, and only then compare the names. Each question counts as an API error of the account.
 *
 * Not covered: what an update may not change, what other streams hold, the account's limits, placement.
 *
 * @throws BackupError as `apiRequest`: `permissionDenied`, `timeout`, `connectionLost`
 */
export async function askAboutStream(api: JetStreamApi, config: StreamConfig): Promise<DryRunAnswer> {
  const answer = await sendUpdate(api, config);
  return answer.valid && api.rules.minor === 10 ? await askAboutTransforms(api, config) : answer;
}

async function sendUpdate(api: JetStreamApi, config: StreamConfig): Promise<DryRunAnswer> {
  const tokens = ['STREAM', 'UPDATE', unusedName()];
  const what = `Asking about stream ${config.name}`;
  return answerOf(await refusalOf(api.connection, tokens, what, config), serverCodes.streamMismatch, what);
}

/**
 * 2.10 looks at subject transforms only while it changes the stream, and stops there halfway: the stream then takes
 * subjects that it does not show. The one of `republish` it checks when it is asked, on a mirror by nothing else.
 */
async function askAboutTransforms(api: JetStreamApi, { name, ...config }: StreamConfig): Promise<DryRunAnswer> {
  const feeds = [config.mirror, ...listOf(config.sources)].map(objectOf);
  const transforms = [config['subject_transform'], ...feeds.flatMap((feed) => listOf(feed['subject_transforms']))];
  for (const { src = '', dest = '' } of transforms.map(objectOf)) {
    if (dest === '') continue;
    const answer = await sendUpdate(api, { name, mirror: { name: unusedName() }, republish: { src, dest } });
    if (!answer.valid) return { ...answer, text: answer.text.replace('republish with', 'subject') };
  }
  return { valid: true };
}

/**
 * The same for a consumer of a stream that is there. Only for servers that know the `action` of such a request (2.10+):
 * an older one would create the consumer.
 *
 * @throws BackupError as {@link askAboutStream}, and `notSupported` where an older server may answer
 */
export async function askAboutConsumer(
  api: JetStreamApi,
  stream: string,
  config: ConsumerConfig,
): Promise<DryRunAnswer> {
  const what = `Asking about a consumer of stream ${stream}`;
  if (!api.rules.consumerActions)
    throw new BackupError('notSupported', `${what}: a server below 2.10 would create it.`);
  const name = unusedName();
  // Servers below 2.12 refuse a durable consumer whose name is another one: so it stays.
  const isSame = config.name === undefined || config.name === config.durable_name;
  const durable = { name: isSame ? name : unusedName(), durable_name: name };
  const named = { ...config, ...(config.durable_name === undefined ? { name } : durable) };
  const tokens =
    config.durable_name === undefined
      ? ['CONSUMER', 'CREATE', stream, name]
      : ['CONSUMER', 'DURABLE', 'CREATE', stream, name];
  const body = { stream_name: stream, config: named, action: 'update' };
  return answerOf(await refusalOf(api.connection, tokens, what, body), noSuchConsumer, what);
}

function answerOf(refusal: Refusal | undefined, valid: number, what: string): DryRunAnswer {
  if (refusal === undefined) {
    throw new BackupError('serverError', `${what}: the answer is not that of a JetStream server.`);
  }
  return refusal.code === valid ? { valid: true } : { valid: false, ...refusal };
}
