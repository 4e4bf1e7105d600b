import { AccountStreams } from '../../../src/engine/config/verdict/server/accountStreams';
import { formatConfiguration } from '../../../src/engine/config/text/canonicalJson';
import { diffConfigurations } from '../../../src/engine/config/fields/differences';
import {
  configurationToSend,
  evaluateConsumerUpdate,
  evaluateCreate,
  evaluateStreamUpdate,
  type RuleContext,
} from '../../../src/engine/config/verdict/evaluateConfiguration';
import type { ConfigurationKind, FieldChange, PlainValue } from '../../../src/engine/results/configurationResults';
import { isBackupError } from '../../../src/engine/errors';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../../src/engine/model';
import { apiRequest } from '../../../src/engine/nats/api/apiRequest';
import { objectOf, textOf } from '../../../src/engine/nats/api/replies';
import {
  ServerValidator,
  canValidateOnServer,
  type ValidationRequest,
} from '../../../src/engine/jobs/configuration/plan/validateOnServer';
import type { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { toPlainValue } from '../../../src/engine/config/fields/toPlainValue';
import { parseJson, stringifyJson } from '../../../src/engine/util/json/losslessJson';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';

/** A change to one field. NAME in any value is replaced with the name of the stream under test. */
export interface VerdictCase {
  kind: ConfigurationKind;
  field: string;
  /**
   * Initial configuration, which the test then updates to `to`. Both are complete configurations, but may omit the name
   * and subjects.
   */
  from: JsonObject;
  to: JsonObject;
  /** An update to apply before the one under test. */
  prepare?: JsonObject;
  /** Other streams to create first. */
  also?: StreamConfig[];
  /** Stream configuration for a consumer case. `consumers` lists the other consumers on that stream. */
  stream?: JsonObject;
  consumers?: ConsumerConfig[];
  /** Whether the case must run alone, because its subjects would overlap with any other stream. */
  alone?: boolean;
}

/** A difference between the predicted and the actual server behavior. */
export interface Mismatch {
  field: string;
  change: string;
  predicted: string;
  found: string;
}

/** A configuration as the server stores it and as it is written to a file. */
export interface StoredConfig {
  kind: ConfigurationKind;
  live: JsonObject;
  file: JsonObject;
  stream?: StreamConfig;
}

/** Runs cases on a live server and compares the predicted outcomes with the actual ones. */
export class PredictionChecker {
  readonly mismatches: Mismatch[] = [];
  /** Configuration that the server stored for each case before the update under test, by case index. */
  readonly storedConfigs = new Map<number, StoredConfig>();
  /**
   * Counts of the requests sent, of the rejections predicted by server validation or by local rules, and of validation
   * requests.
   */
  readonly counts = { tried: 0, refusedByServer: 0, refusedByRule: 0, asked: 0 };
  /** Version and cluster mode of the server under test, as passed to the validation rules. */
  readonly server: Omit<RuleContext, 'streams'>;
  private readonly validator: ServerValidator;

  constructor(private readonly api: JetStreamApi) {
    this.server = { version: api.rules.version, clustered: api.clustered };
    this.validator = new ServerValidator(api);
  }

  async checkCase(caseTemplate: VerdictCase, caseIndex: number): Promise<void> {
    const name = `V${caseIndex}`;
    const testCase = parseJson(stringifyJson(caseTemplate).replaceAll('NAME', name)) as unknown as VerdictCase;
    const createdStreams: string[] = [];
    try {
      const streams = new AccountStreams();
      for (const config of testCase.also ?? []) {
        const { config: live } = await this.createOrUpdate('stream', 'CREATE', name, config);
        createdStreams.push(config.name);
        streams.set(live as StreamConfig);
      }
      await (testCase.kind === 'stream'
        ? this.checkStreamCase(testCase, caseIndex, name, streams, createdStreams)
        : this.checkConsumerCase(testCase, caseIndex, name, streams, createdStreams));
    } finally {
      for (const stream of createdStreams) await this.request(`STREAM.DELETE.${stream}`).catch(() => undefined);
    }
  }

  private async checkStreamCase(
    testCase: VerdictCase,
    caseIndex: number,
    name: string,
    streams: AccountStreams,
    createdStreams: string[],
  ): Promise<void> {
    const server = { ...this.server, streams };
    const withName = (config: JsonObject) => ({ name, subjects: [`${name}.>`], ...config }) as StreamConfig;
    const from = withName(testCase.from);
    const to = withName(testCase.to);
    const live = await this.checkCreate('stream', testCase.field, from, server, name);
    if (live !== undefined) {
      createdStreams.push(name);
      const prepared =
        testCase.prepare === undefined
          ? live
          : (await this.createOrUpdate('stream', 'UPDATE', name, withName(testCase.prepare))).config;
      this.recordStoredConfig(caseIndex, 'stream', prepared, undefined, testCase.field, server);
      await this.checkUpdate('stream', testCase.field, prepared, to, server, name);
      await this.request(`STREAM.DELETE.${name}`);
      createdStreams.pop();
    }
    if (to.name !== name) return;
    if ((await this.checkCreate('stream', testCase.field, to, server, name)) !== undefined) createdStreams.push(name);
  }

  private async checkConsumerCase(
    testCase: VerdictCase,
    caseIndex: number,
    name: string,
    streams: AccountStreams,
    createdStreams: string[],
  ): Promise<void> {
    // Use memory storage for speed. No consumer rule depends on the stream's storage type.
    const config = { name, subjects: [`${name}.>`], storage: 'memory', ...testCase.stream };
    const { config: stream } = await this.createOrUpdate('stream', 'CREATE', name, config);
    createdStreams.push(name);
    const consumers: ConsumerConfig[] = [];
    for (const other of testCase.consumers ?? [])
      consumers.push((await this.createOrUpdate('consumer', 'CREATE', name, other)).config);
    const server: RuleContext = { ...this.server, streams, stream: stream as StreamConfig, consumers };
    const withName = (config: JsonObject): ConsumerConfig => ({ durable_name: 'C', ack_policy: 'explicit', ...config });
    const from = withName(testCase.from);
    const to = withName(testCase.to);
    const live = await this.checkCreate('consumer', testCase.field, from, server, name);
    if (live !== undefined) {
      this.recordStoredConfig(caseIndex, 'consumer', live, server.stream, testCase.field, server);
      await this.checkUpdate('consumer', testCase.field, live, to, server, name);
      await this.request(`CONSUMER.DELETE.${name}.C`);
    }
    if (to.durable_name === 'C') await this.checkCreate('consumer', testCase.field, to, server, name);
  }

  /** Records a configuration, and checks that comparing it with its live form or its file form yields no changes. */
  private recordStoredConfig(
    caseIndex: number,
    kind: ConfigurationKind,
    live: JsonObject,
    stream: StreamConfig | undefined,
    field: string,
    server: RuleContext,
  ): void {
    const text = formatConfiguration(kind, live);
    const file = parseJson(text) as JsonObject;
    this.storedConfigs.set(caseIndex, { kind, live, file, ...(stream === undefined ? {} : { stream }) });
    for (const equivalentConfig of [live, file]) {
      const changes = predictUpdate(kind, live, equivalentConfig, server);
      if (changes.length > 0) this.recordMismatch(field, `${text} unchanged`, describeChanges(changes), 'no change');
    }
  }

  private async checkCreate(
    kind: ConfigurationKind,
    field: string,
    config: JsonObject,
    server: RuleContext,
    name: string,
  ): Promise<JsonObject | undefined> {
    const answer = await this.validateOnServer({ kind, stream: name, wanted: config, changed: [] });
    const predicted = evaluateCreate(kind, config, { ...server, ...answer });
    const actualResult = await this.createOrUpdate(
      kind,
      'CREATE',
      name,
      configurationToSend(kind, config, server.version),
    ).catch(toRejection);
    const localPrediction = evaluateCreate(kind, config, server);
    this.checkLocalRules(field, stringifyJson(config), localPrediction, actualResult);
    // A restore plan cannot have the server validate consumers, because their stream does not exist yet.
    if (kind === 'consumer' && actualResult instanceof ServerRejection) {
      if (!localPrediction.some(({ verdict }) => verdict === 'refused'))
        this.recordMismatch(field, stringifyJson(config), 'accepted by the local rules', actualResult.text);
      else if (answer.answer?.valid === false)
        this.checkErrorCode(kind, field, stringifyJson(config), localPrediction, {}, actualResult);
    }
    const rejected = this.isRejected(predicted, answer);
    const change = `create ${stringifyJson(config)}`;
    if (rejected !== actualResult instanceof ServerRejection) {
      this.recordMismatch(
        field,
        change,
        rejected ? describeChanges(predicted) : 'created',
        actualResult instanceof ServerRejection ? actualResult.text : 'created',
      );
    }
    if (actualResult instanceof ServerRejection) {
      this.checkErrorCode(kind, field, change, predicted, answer, actualResult);
      return undefined;
    }
    for (const { field: ignored, to } of rejected ? [] : predicted) {
      const returned = toPlainValue(valueAtPath(actualResult.config, ignored));
      if (normalize(to) !== null && isSameValue(returned, to))
        this.recordMismatch(field, change, `${ignored} ignored`, `${stringifyJson(returned)} kept`);
    }
    return actualResult.config;
  }

  private async checkUpdate(
    kind: ConfigurationKind,
    field: string,
    live: JsonObject,
    to: JsonObject,
    server: RuleContext,
    name: string,
  ): Promise<void> {
    const localPrediction = predictUpdate(kind, live, to, server);
    const changed = [...new Set(localPrediction.map((each) => each.field.split('.')[0] ?? ''))];
    const answer =
      localPrediction.length === 0
        ? {}
        : await this.validateOnServer({ kind, stream: name, wanted: to, live, changed });
    const predicted = predictUpdate(kind, live, to, { ...server, ...answer });
    const actualResult = await this.createOrUpdate(
      kind,
      'UPDATE',
      name,
      configurationToSend(kind, to, server.version),
    ).catch(toRejection);
    this.checkLocalRules(field, `${stringifyJson(live)} -> ${stringifyJson(to)}`, localPrediction, actualResult);
    const rejected = this.isRejected(predicted, answer);
    const change = `${stringifyJson(live)} -> ${stringifyJson(to)}`;
    // A plan without changes sends nothing, so the server's response to an equivalent configuration does not matter.
    if (predicted.length > 0 && rejected !== actualResult instanceof ServerRejection) {
      this.recordMismatch(
        field,
        change,
        describeChanges(predicted),
        actualResult instanceof ServerRejection ? actualResult.text : 'applied',
      );
    }
    if (actualResult instanceof ServerRejection)
      this.checkErrorCode(kind, field, change, predicted, answer, actualResult);
    if (rejected || actualResult instanceof ServerRejection) return;
    const predictedFields = new Set(predicted.map((each) => each.field));
    for (const { field: changed, verdict, from, to: wanted } of predicted) {
      const returned = toPlainValue(valueAtPath(actualResult.config, changed));
      const expected = verdict === 'applies' ? wanted : from;
      if (!isSameValue(returned, expected)) {
        this.recordMismatch(
          field,
          change,
          `${changed} ${verdict}: ${stringifyJson(expected)}`,
          stringifyJson(returned),
        );
      }
    }
    // Check that no other field changed in the configuration that the server returns.
    for (const { field: changed, from, to: after } of diffConfigurations(
      withoutServerMetadata(live),
      withoutServerMetadata(actualResult.config),
    )) {
      const isPredicted = [...predictedFields].some(
        (each) => changed === each || changed.startsWith(`${each}.`) || each.startsWith(`${changed}.`),
      );
      const isEquivalent = isSameValue(toPlainValue(from), toPlainValue(after));
      // nats-server 2.9 omits the name of a durable consumer, so ignore changes to that field.
      const isName = changed === 'name' && kind === 'consumer';
      if (!isPredicted && !isEquivalent && !isName)
        this.recordMismatch(
          field,
          change,
          `${changed} unchanged`,
          `${stringifyJson(from ?? null)} -> ${stringifyJson(after ?? null)}`,
        );
    }
  }

  /** Checks that the local rules alone never reject a change that the server accepts. They may miss some rejections. */
  private checkLocalRules(
    field: string,
    change: string,
    predicted: FieldChange[],
    actualResult: ServerRejection | object,
  ): void {
    if (!(actualResult instanceof ServerRejection) && predicted.some(({ verdict }) => verdict === 'refused'))
      this.recordMismatch(field, change, `unasked: ${describeChanges(predicted)}`, 'taken');
  }

  /**
   * Records a mismatch if the server's error code differs from the predicted one. A predicted reason includes the
   * err_code unless the code is generic. If several rules are violated, the server reports only one.
   */
  private checkErrorCode(
    kind: ConfigurationKind,
    field: string,
    change: string,
    predicted: FieldChange[],
    { answer }: Pick<RuleContext, 'answer'>,
    { code, text }: ServerRejection,
  ): void {
    if (answer?.valid === false) {
      if (answer.code !== code) this.recordMismatch(field, change, `${answer.text} (${answer.code})`, text);
      return;
    }
    const codes = predicted.flatMap(({ verdict, reason = '' }) => {
      if (verdict !== 'refused') return [];
      return Number(/\((\d{5})\)/.exec(reason)?.[1] ?? (kind === 'stream' ? 10052 : 10012));
    });
    if (codes.length > 0 && !codes.includes(code)) this.recordMismatch(field, change, describeChanges(predicted), text);
  }

  /** Requests validation from the server in the same way as a plan. */
  private async validateOnServer(request: ValidationRequest): Promise<Pick<RuleContext, 'answer'>> {
    const { kind, wanted } = request;
    const { version } = this.server;
    if (!canValidateOnServer(this.api, kind, wanted)) return {};
    this.counts.asked += 1;
    return {
      answer: await this.validator.validate({ ...request, wanted: configurationToSend(kind, wanted, version) }),
    };
  }

  private isRejected(predicted: FieldChange[], { answer }: Pick<RuleContext, 'answer'>): boolean {
    this.counts.tried += 1;
    const byServer = answer?.valid === false;
    const byRule = predicted.some(({ verdict }) => verdict === 'refused');
    if (byServer) this.counts.refusedByServer += 1;
    else if (byRule) this.counts.refusedByRule += 1;
    return byServer || byRule;
  }

  private recordMismatch(field: string, change: string, predicted: string, found: string): void {
    this.mismatches.push({ field, change, predicted, found });
  }

  private async createOrUpdate(
    kind: ConfigurationKind,
    action: 'CREATE' | 'UPDATE',
    stream: string,
    config: JsonObject,
  ): Promise<{ config: JsonObject }> {
    if (kind === 'stream') {
      const subject = `STREAM.${action}.${action === 'UPDATE' ? stream : textOf(config['name'])}`;
      return { config: objectOf((await this.request(subject, config))['config']) };
    }
    const name = action === 'UPDATE' ? 'C' : (config['durable_name'] ?? 'C');
    const withAction = isServerVersionAtLeast(this.server.version, 10) ? { action: action.toLowerCase() } : {};
    const body = { stream_name: stream, config, ...withAction };
    return {
      config: objectOf((await this.request(`CONSUMER.DURABLE.CREATE.${stream}.${textOf(name)}`, body))['config']),
    };
  }

  private async request(subject: string, body?: JsonObject): Promise<JsonObject> {
    return await apiRequest(this.api.connection, subject.split('.'), subject, body, 30_000);
  }
}

function predictUpdate(kind: ConfigurationKind, live: JsonObject, to: JsonObject, server: RuleContext): FieldChange[] {
  return kind === 'stream'
    ? evaluateStreamUpdate(live as StreamConfig, to as StreamConfig, server)
    : evaluateConsumerUpdate(live, to, server);
}

/** Converts a server rejection to a {@link ServerRejection}. Rethrows any other error, which fails the test. */
function toRejection(error: unknown): ServerRejection {
  if (isBackupError(error) && error.serverCode !== undefined)
    return new ServerRejection(error.serverCode, error.message);
  throw error;
}

/** The server's error response to a rejected request. */
class ServerRejection {
  constructor(
    readonly code: number,
    readonly text: string,
  ) {}
}

function describeChanges(changes: FieldChange[]): string {
  return (
    changes
      .map(
        ({ field, from, to, verdict, reason }) =>
          `${field} ${verdict} (${stringifyJson(from)} -> ${stringifyJson(to)}; ${reason ?? ''})`,
      )
      .join(', ') || 'nothing changes'
  );
}

function valueAtPath(config: JsonObject, path: string): JsonObject[string] {
  return path
    .split('.')
    .reduce<JsonObject[string]>(
      (value, name) => (typeof value === 'object' && value !== null && !Array.isArray(value) ? value[name] : undefined),
      config,
    );
}

/** Compares two values after normalizing them. Servers omit zero values and preserve list order. */
function isSameValue(returned: PlainValue, expected: PlainValue): boolean {
  return stringifyJson(normalize(returned)) === stringifyJson(normalize(expected));
}

function normalize(value: PlainValue): PlainValue {
  if (Array.isArray(value)) return value.length === 0 ? null : value.map(normalize);
  if (typeof value === 'string' && /^\d{4}-\d\d-\d\dT/.test(value)) return new Date(value).toISOString();
  if (typeof value === 'number' && value < 0) return -1;
  if (value === false || value === 0 || value === '' || value === 'default' || value === 'none') return null;
  if (value === null || typeof value !== 'object') return value;
  const members = Object.entries(value).flatMap(([key, each]): [string, PlainValue][] => {
    const member = normalize(each);
    return member === null ? [] : [[key, member]];
  });
  return members.length === 0 ? null : Object.fromEntries(members.sort(([a], [b]) => (a < b ? -1 : 1)));
}

function withoutServerMetadata(config: JsonObject): JsonObject {
  const { metadata, ...rest } = config;
  const userMetadata = Object.entries(objectOf(metadata)).filter(([key]) => !key.startsWith('_nats.'));
  return userMetadata.length === 0 ? rest : { ...rest, metadata: Object.fromEntries(userMetadata) };
}
