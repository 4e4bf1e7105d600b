import type { AccountInfo, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { PlannedStream, RestoreRequest } from './restorePlan';
import { groupDigits } from '../../util/groupDigits';

/** The streams of a listing that are to give way to those of a backup, and the others. */
export function givingWay(
  { existing }: Pick<RestoreRequest, 'existing'>,
  names: ReadonlySet<string>,
  streams: readonly StreamInfo[],
): { going: StreamInfo[]; staying: StreamInfo[] } {
  if (existing !== 'replace') return { going: [], staying: [...streams] };
  return {
    going: streams.filter(({ config }) => names.has(config.name)),
    staying: streams.filter(({ config }) => !names.has(config.name)),
  };
}

/** What the account uses without these streams. Of one with limits by tier nothing is known. */
export function accountWithout(account: AccountInfo, streams: readonly StreamInfo[]): AccountInfo {
  const bytes = (storage: string) =>
    streams
      .filter(({ config }) => (config.storage ?? 'file') === storage)
      .reduce((sum, { config, state }) => sum + state.bytes * (config.num_replicas ?? 1), 0);
  return {
    ...account,
    storage: Math.max(0, account.storage - bytes('file')),
    memory: Math.max(0, account.memory - bytes('memory')),
    streams: account.streams - streams.length,
  };
}

/** A stream that can be restored, as one that replaces what is there; with what will be lost by it. */
export async function asReplacement(
  api: JetStreamApi,
  planned: PlannedStream,
  live: StreamInfo,
): Promise<PlannedStream> {
  if (planned.action !== 'restore' || planned.upload === undefined) return { ...planned, exists: true };
  const { summary, source } = planned.upload;
  const kept = new Set([...summary.consumers, ...source.missingConsumers].map(({ name }) => name));
  const consumers = (await api.listConsumers(live.config.name)).filter(({ name }) => !kept.has(name));
  const gone = consumers.length === 0 ? [] : [`Consumers that the backup does not have go: ${namesOf(consumers)}.`];
  return {
    ...planned,
    action: 'replace',
    exists: true,
    warnings: [lossOf(live, summary.lastSeq), ...gone, ...planned.warnings],
  };
}

function lossOf({ state }: StreamInfo, backedUp: bigint): string {
  const newer = Number(state.lastSeq - backedUp);
  if (state.messages === 0 || newer <= 0) return 'What is there has no message that is newer than the backup.';
  const most = Math.min(newer, state.messages);
  const messages = most === 1 ? '1 message that is' : `up to ${groupDigits(most)} messages that are`;
  return `What is there goes, with ${messages} newer than the backup, the last of ${state.lastTime}.`;
}

function namesOf(consumers: readonly { name: string }[]): string {
  const names = consumers.slice(0, 5).map(({ name }) => name);
  const more = consumers.length - names.length;
  return more > 0 ? `${names.join(', ')} and ${more} more` : names.join(', ');
}
