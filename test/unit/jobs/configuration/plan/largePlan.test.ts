import assert from 'node:assert/strict';
import type { SourceConfiguration } from '../../../../../src/engine/backupSet/configuration/configurationSource';
import { AccountStreams } from '../../../../../src/engine/config/verdict/server/accountStreams';
import { compareSides } from '../../../../../src/engine/jobs/configuration/compare/compareBackups';
import { Planner } from '../../../../../src/engine/jobs/configuration/plan/planner';
import type { StreamConfig, StreamInfo } from '../../../../../src/engine/model';
import { assertNonBlocking } from '../../../../support/vscode/threadLoad';

const neverAborted = new AbortController().signal;
const streams = 5000;

describe(`a plan of ${streams} streams @full`, () => {
  const server = { version: '2.14.9', clustered: false };
  const config = (number: number, overrides: object = {}): StreamConfig => ({
    name: `S${number}`,
    subjects: [`s.${number}.>`],
    storage: 'file',
    num_replicas: 1,
    ...overrides,
  });
  const state = { messages: 0 } as StreamInfo['state'];
  const numbers = Array.from({ length: streams }, (_, index) => index);
  const live = numbers.map((number): StreamInfo => ({ config: config(number), state, created: '' }));
  const sources = numbers.map((number): SourceConfiguration => {
    const desired = config(number, { description: 'reviewed' });
    return { kind: 'stream', stream: desired.name, config: desired, file: `/config/${number}`, form: 'plain' };
  });
  const createPlanner = (existingStreams: StreamInfo[]) => {
    const consumers = new Map<never, never>();
    const unread = { streams: consumers, consumers, consumer: consumers };
    const known = {
      streams: new Map(existingStreams.map((info) => [info.config.name, info])),
      consumers,
      ephemeral: consumers,
    };
    return new Planner(
      { ...known, readErrors: unread, assigned: [], obsoleteStarts: new Map(), holdable: new Set() },
      { ...server, apiPrefix: '$JS.API', streams: new AccountStreams(existingStreams.map((info) => info.config)) },
    );
  };

  it('is created without blocking the event loop', async () => {
    for (const [existingStreams, action] of [
      [[], 'create'],
      [live, 'update'],
    ] as const) {
      const planned = await assertNonBlocking(action, () =>
        createPlanner([...existingStreams]).planAll(sources, true, neverAborted),
      );
      assert.equal(planned.filter(({ change }) => change.action === action).length, streams);
    }
  });

  it('is compared with another backup without blocking the event loop', async () => {
    const right = live.map(({ config }): SourceConfiguration => ({
      kind: 'stream',
      stream: config.name,
      config,
      file: '',
      form: 'plain',
    }));
    const pairs = await assertNonBlocking('comparing', () => compareSides(sources, right));
    assert.ok(pairs.every(({ compared }) => compared.state === 'differs'));
  });

  it('stops planning when it is canceled', async () => {
    const cancel = new AbortController();
    const planning = createPlanner([]).planAll(sources, true, cancel.signal);
    cancel.abort();
    await assert.rejects(planning, { code: 'cancelled' });
  });
});
