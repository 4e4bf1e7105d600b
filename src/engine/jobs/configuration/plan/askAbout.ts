import { configurationToSend, isReadable, type ServerAnswer } from '../../../config/verdict/judge';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { entityKey } from '../../../config/names/entityKey';
import type { ConfigurationKind } from '../../../configurationResults';
import { isBackupError, messageOf } from '../../../errors';
import type { JsonObject, StreamConfig } from '../../../model';
import { askAboutConsumer, askAboutStream, type DryRunAnswer } from '../../../nats/api/dryRun';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { throwIfAborted } from '../../../util/abort';
import { inParallel } from '../../../util/inParallel';
import { Turns } from '../../../util/turns';
import type { AskedServer, PlannedConfiguration } from './plan';

/**
 * Maximum number of concurrent validation requests. With 10,000 pending requests, a server drops the requests of all
 * its accounts.
 */
const questionsAtOnce = 64;

/**
 * The server's validation results by {@link entityKey}. There is no entry if no request was sent or no response
 * arrived.
 */
export type ServerAnswers = ReadonlyMap<string, ServerAnswer>;

/** A configuration for the server to validate. */
export interface Question {
  kind: ConfigurationKind;
  stream: string;
  consumer?: string;
  /** Configuration to send. */
  wanted: JsonObject;
  /** Current configuration on the server. Undefined if the stream or consumer is to be created. */
  live?: JsonObject;
  /** Names of the changed fields. */
  changed: readonly string[];
}

/**
 * Has the server validate a plan's creations and updates without applying them.
 *
 * @param items Plan items evaluated with local rules only.
 * @throws BackupError `cancelled`, `connectionLost`
 */
export async function askAbout(
  api: JetStreamApi,
  items: readonly PlannedConfiguration[],
  signal: AbortSignal,
): Promise<{ answers: ServerAnswers; asked: AskedServer }> {
  const turns = new Turns();
  const questions: Question[] = [];
  for (const item of items) {
    await turns.next();
    if (!isToBeAsked(api, item)) continue;
    const { wanted, live } = item;
    const { kind, stream, consumer, changes } = item.change;
    const changed = [...new Set(changes.map(({ field }) => field.split('.')[0] ?? field))];
    const about = { kind, stream, ...(consumer === undefined ? {} : { consumer }) };
    questions.push({ ...about, wanted, changed, ...(live === undefined ? {} : { live }) });
  }
  return await askAll(api, questions, signal);
}

/**
 * Sends validation requests concurrently. The first request of each kind is sent alone, because if the user lacks
 * permission for it, the others would get no response either.
 *
 * @throws BackupError `cancelled`, `connectionLost`
 */
export async function askAll(
  api: JetStreamApi,
  questions: readonly Question[],
  signal: AbortSignal,
): Promise<{ answers: ServerAnswers; asked: AskedServer }> {
  const answers = new Map<string, ServerAnswer>();
  const unasked = new Set<string>();
  const asker = new Asker(api);
  const ask = async (question: Question) => {
    throwIfAborted(signal, 'Server validation');
    try {
      answers.set(entityKey(question), await asker.ask(question));
      return true;
    } catch (error) {
      if (isBackupError(error) && error.code === 'connectionLost') throw error;
      unasked.add(messageOf(error));
      return false;
    }
  };
  for (const kind of ['stream', 'consumer'] as const) {
    const [first, ...others] = questions.filter((question) => question.kind === kind);
    if (first !== undefined && (await ask(first))) await inParallel(others, questionsAtOnce, ask);
  }
  return { answers, asked: { questions: asker.questions, unasked: [...unasked] } };
}

/** Returns whether an item is a creation or update that the server can validate. */
function isToBeAsked(api: JetStreamApi, { change, wanted, liveStream }: PlannedConfiguration): boolean {
  const { kind, action, error } = change;
  if (action === 'unchanged' || error !== undefined) return false;
  return isAnswered(api, kind, wanted) && (kind === 'stream' || liveStream !== undefined);
}

/**
 * Returns whether the server can validate a configuration. It cannot if it is unable to decode the configuration, or if
 * it might create the consumer instead of only responding. A cluster does not respond for a durable consumer with
 * `direct`, which no server accepts.
 */
export function isAnswered({ rules }: JetStreamApi, kind: ConfigurationKind, wanted: JsonObject): boolean {
  if (!isReadable(kind, wanted, rules.version)) return false;
  return kind === 'stream' || (rules.consumerActions && wanted['direct'] !== true);
}

/** Validates a configuration on the server and, if it is rejected, finds the changed fields that cause the error. */
export class Asker {
  /** Number of requests sent. */
  questions = 0;

  constructor(private readonly api: JetStreamApi) {}

  /** @throws BackupError The same errors as `askAboutStream`. */
  async ask(question: Question): Promise<ServerAnswer> {
    const answer = await this.send(question, question.wanted);
    if (answer.valid) return answer;
    return { ...answer, fields: await this.blame(question, answer) };
  }

  /**
   * Returns the fields that cause the same error when changed on their own. Returns none if the server rejects the
   * current configuration with that error too.
   */
  private async blame(question: Question, { text, code }: DryRunAnswer & { valid: false }): Promise<readonly string[]> {
    const { kind, live, wanted, changed } = question;
    if (live === undefined) return [];
    const present = configurationToSend(kind, withoutServerMetadata(live), this.api.rules.version);
    const isSame = async (config: JsonObject) => {
      const answer = await this.send(question, config);
      return !answer.valid && answer.code === code && answer.text === text;
    };
    if (await isSame(present)) return [];
    const blamed: string[] = [];
    for (const field of changed) {
      // A field set to undefined is omitted from the request.
      if (await isSame({ ...present, [field]: wanted[field] })) blamed.push(field);
    }
    return blamed;
  }

  private async send({ kind, stream }: Question, config: JsonObject): Promise<DryRunAnswer> {
    this.questions += 1;
    if (kind === 'stream') return await askAboutStream(this.api, config as StreamConfig);
    return await askAboutConsumer(this.api, stream, config);
  }
}
