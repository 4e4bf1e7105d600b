import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { StreamRepair, PlannedStream, RestorePlan, StreamConfig } from '../../../src/engine';
import { buildReviewView } from '../../../src/extension/commands/restore/review/buildReviewView';
import type { BatchRequest } from '../../../src/extension/commands/restore/review/planBatches';
import { RestoreReview } from '../../../src/extension/commands/restore/review/restoreReview';
import type { ComparingEngine } from '../../../src/extension/commands/restore/review/reviewComparisons';
import type { RestorePreset } from '../../../src/extension/commands/restore/review/reviewRow';
import type { FieldName, RowId } from '../../../src/webview/protocol/restoreReview';
import { eventually } from '../../support/eventually';

interface Scenario {
  /** Streams that the listing reports. */
  existing?: string[];
  /** The details of existing streams, by name. */
  live?: Record<string, object>;
  preset?: RestorePreset;
  unchanged?: Set<string>;
  isStandalone?: boolean;
  /** The streams that have lost data, by name. */
  lost?: ReadonlyMap<string, StreamRepair>;
  /** The repair plan that a refresh finds. */
  repairs?: StreamRepair[];
  /** The comparison of configurations. Default: it stays pending. */
  compare?: ComparingEngine['compare'];
  /** Changes the planned stream that the stand-in for the engine returns. */
  adjust?: (name: string, request: BatchRequest) => Partial<PlannedStream>;
}

/** Opens a review whose engine records its requests, and plans every stream as requested. */
export function openReview(
  streams: (string | StreamConfig)[],
  {
    existing = [],
    live = {},
    preset = {},
    lost,
    repairs,
    adjust,
    unchanged,
    compare,
    isStandalone = false,
  }: Scenario = {},
) {
  const configs = streams.map((each) => (typeof each === 'string' ? { name: each, subjects: [`in.${each}`] } : each));
  const from = { source: '/backups/today', name: 'the backup of today' };
  const rows = configs.map((config, id) => {
    const repair = lost?.get(config.name);
    return { id, stream: config.name, from, backedUp: { config }, preset, repair, typed: {}, isExpanded: true };
  });
  const calls: { request: BatchRequest; signal: AbortSignal }[] = [];
  const undiscarded = new Set<PlannedStream>();
  const readTarget = () => ({
    streams: new Map(existing.map((name) => [name, live[name] ?? {}])),
    clusters: [],
    isStandalone,
    unfinished: new Map(),
    repairs,
  });
  const review = new RestoreReview('prod', rows, readTarget(), {
    plan: async (request, signal) => {
      calls.push({ request, signal });
      await setImmediate();
      const planned = (request.streams ?? []).map((stream): PlannedStream => {
        const name = (request.renameTo as Record<string, string> | undefined)?.[stream] ?? stream;
        const exists = request.existing !== 'fail';
        const expected = { messages: 1, bytes: 10, firstSeq: '1', lastSeq: '1', consumers: 0 };
        const renamed = name === stream ? {} : { renamedFrom: stream };
        const base = { name, ...renamed, exists, expected, warnings: [], trimmed: false };
        return { ...base, action: exists ? 'replace' : 'restore', ...adjust?.(name, request) };
      });
      for (const each of planned) undiscarded.add(each);
      return {
        source: from.source,
        streams: planned,
        isRepair: request.isRepair,
        caution: isStandalone ? 'Caution.' : undefined,
        server: { addresses: [], created: new Map() },
      } as unknown as RestorePlan;
    },
    discard: ({ streams: discarded }) => Promise.resolve(discarded.forEach((each) => undiscarded.delete(each))),
    readTarget: () => Promise.resolve(readTarget()),
    findUnchanged: (compared) =>
      Promise.resolve(compared.map(({ stream }) => stream).filter((name) => unchanged?.has(name))),
    compare: compare ?? (() => new Promise(() => undefined)),
    countRemovals: () => new Promise(() => undefined),
    onChange: () => undefined,
  });
  return {
    review,
    calls,
    undiscarded,
    edit: (row: RowId, field: FieldName, value: string) => review.apply({ kind: 'edit', row, field, value }),
    plannedStreams: () => calls.map(({ request }) => request.streams?.join()),
    settled: () =>
      eventually(() => {
        const view = buildReviewView(review);
        assert.ok(!view.status.isBusy);
        return view;
      }),
  };
}
