import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { fieldsOf } from '../../../../src/engine/config/fields/knownFields';
import { isFieldSupported, splitUnknownFields } from '../../../../src/engine/config/fields/serverFields';
import { applyConfiguration, planConfiguration } from '../../../../src/engine/jobs/recreate/configurationOperations';
import { assessApply } from '../../../../src/engine/jobs/configuration/assessConfiguration';
import { backupConfiguration } from '../../../../src/engine/jobs/configuration/backupConfiguration';
import { compareConfiguration } from '../../../../src/engine/jobs/configuration/compare/compareLive';
import { listNamesToConfirm } from '../../../../src/engine/jobs/configuration/plan/confirmations';
import type { OperationContext } from '../../../../src/engine/jobs/run/operationContext';
import type { ConsumerConfig, JsonObject } from '../../../../src/engine/model';
import { inParallel } from '../../../../src/engine/util/async/inParallel';
import { parseJson, stringifyJson } from '../../../../src/engine/util/json/losslessJson';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { eachRuleGeneration } from '../../../support/servers/eachRuleGeneration';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { withClient } from '../../../support/streams/sampleStreams';
import { matrixUnless } from '../../../support/tiers';
import { verdictCases } from '../../../support/verdicts/itChecksPredictions';
import type { VerdictCase } from '../../../support/verdicts/predictionChecker';

eachRuleGeneration('after a successful apply, a drift check, a second apply and an export find nothing', (version) => {
  const temp = useTempDir();
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version });
    // A server removes the account's folder after its last stream, and cannot create a stream at that moment.
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'KEPT', sources: [{ name: 'NONE' }] }));
  });
  after(() => server.stop());

  /** Applies a folder. Returns what is found afterward, or undefined if the plan has rejected a file. */
  async function applyAndCompare(source: string, ctx: OperationContext): Promise<unknown[] | undefined> {
    const request = {
      settings: plainSettings(server.url),
      source,
      updateStreams: true,
      undoFolder: temp('undo'),
    };
    const plan = await planConfiguration(request, ctx);
    const result = await applyConfiguration({ ...request, confirmed: listNamesToConfirm(plan, ['seals']) }, plan, ctx);
    if (result.problems.length > 0 || result.plan.some(({ action }) => action === 'refused')) return undefined;
    const { status, details } = assessApply(result);
    if (status !== 'ok') return details;
    const streams = [...new Set(result.plan.map(({ stream }) => stream))];
    const { pairs, problems } = await compareConfiguration(request, ctx);
    const { items } = await planConfiguration(request, ctx);
    const { replaced, failed } = await backupConfiguration({ ...request, directory: source, streams }, ctx);
    return [
      ...pairs.map(({ compared }) => compared).filter(({ state }) => state !== 'same' && state !== 'onlyLive'),
      ...items.map(({ change }) => change).filter(({ action }) => action !== 'unchanged'),
      ...problems,
      ...failed,
      ...(replaced === undefined ? [] : ['The export changed a file.']),
    ];
  }

  /** Applies each configuration of a case in turn, and returns the number that succeeded. */
  async function checkCase(template: VerdictCase): Promise<number> {
    const name = `V${verdictCases.indexOf(template)}`;
    const testCase = parseJson(stringifyJson(template).replaceAll('NAME', name)) as unknown as VerdictCase;
    const { kind, from, prepare, to, also = [], consumers = [] } = testCase;
    const write = (file: string, config: JsonObject) =>
      writeFileSync(temp(name, `stream_${file}.json`), stringifyJson(config));
    const isKnown = (of: VerdictCase['kind'], config: JsonObject = {}) =>
      splitUnknownFields(of, config, version).unknown.length === 0;
    const stream = { name, subjects: [`${name}.>`], ...testCase.stream };
    mkdirSync(temp(name));
    for (const config of [stream, ...also]) write(config.name, config);
    const writeConsumer = (config: ConsumerConfig) => write(`${name}_consumer_${config.durable_name}`, config);
    consumers.forEach(writeConsumer);
    let successes = 0;
    for (const config of [from, ...(prepare ? [prepare] : []), to].filter(
      (each) => isKnown(kind, each) && isKnown('stream', stream),
    )) {
      if (kind === 'stream') write(name, { ...stream, ...config });
      else writeConsumer({ durable_name: 'C', ack_policy: 'explicit', ...config });
      const { result } = await finishRun((ctx) => applyAndCompare(temp(name), ctx));
      assert.deepEqual(result ?? [], [], `${stringifyJson(testCase)}: ${JSON.stringify(result)}`);
      if (result !== undefined) successes += 1;
    }
    return successes;
  }

  const deleteStreams = () =>
    withClient(server.url, async (nc, jsm) => {
      for await (const name of jsm.streams.names())
        if (name !== 'KEPT') await nc.request(`$JS.API.STREAM.DELETE.${name}`, '', { timeout: 30_000 });
    });

  for (const kind of ['stream', 'consumer'] as const) {
    for (const [field] of Object.entries(fieldsOf(kind)).filter(([, each]) => isFieldSupported(each, version))) {
      it(`for the ${kind} field ${field}${matrixUnless(!version.startsWith('2.12.'))}`, async () => {
        const cases = verdictCases.filter((each) => each.kind === kind && each.field === field);
        const successes = await inParallel(
          cases.filter(({ alone }) => !alone),
          8,
          checkCase,
        ).finally(deleteStreams);
        for (const testCase of cases.filter(({ alone }) => alone)) await checkCase(testCase).finally(deleteStreams);
        assert.ok(
          successes.some((count) => count > 0),
          'No apply succeeded.',
        );
      });
    }
  }
});
