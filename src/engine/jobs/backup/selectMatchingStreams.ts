import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { Emit } from '../../progress';
import { isStreamPattern, isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import { reportUnmatchedSelection } from '../run/reportUnmatchedSelection';
import { readSelectedStreams, type SelectedStreams } from './backupStreams';

/** Returns the account's streams that match a selection. A named stream that does not exist is reported as failed. */
export async function selectMatchingStreams(
  api: JetStreamApi,
  selection: StreamSelection,
  emit: Emit,
): Promise<SelectedStreams> {
  const account = await readSelectedStreams(api, undefined);
  const available = [...account.streams.map(({ config }) => config), ...account.unreachable].map(({ name }) => name);
  reportUnmatchedSelection(selection, available, emit);
  const streams = account.streams.filter(({ config }) => isStreamSelected(config.name, selection));
  const unreachable = account.unreachable.filter(({ name }) => isStreamSelected(name, selection));
  const listed = new Set([...streams.map(({ config }) => config.name), ...unreachable.map(({ name }) => name)]);
  const isUnlisted = (name: string) => !isStreamPattern(name) && !listed.has(name) && isStreamSelected(name, selection);
  const named = await readSelectedStreams(api, selection.streams?.filter(isUnlisted) ?? []);
  const unselected = account.streams.filter(({ config }) => !listed.has(config.name));
  return {
    ...account,
    streams: [...streams, ...named.streams],
    unreachable: [...unreachable, ...named.unreachable],
    unselected,
  };
}
