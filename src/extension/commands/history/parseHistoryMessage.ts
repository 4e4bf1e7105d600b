import { isObject } from '../../../engine/helpers';
import type { HistoryMessage } from '../../../webview/protocol/backupHistory';
import { isInteger, parseListMessage } from '../../ui/listView';
import { actionNames } from './pointActions';

/** Validates a message from the page. Returns undefined if the page could not have sent it. */
export function parseHistoryMessage(message: unknown): HistoryMessage | undefined {
  if (!isObject(message)) return undefined;
  const { kind, event, stream, columns, rows } = message;
  if (kind === 'refresh' || kind === 'restoreLost') return { kind };
  if (kind === 'resize') return isInteger(columns) ? { kind, columns } : undefined;
  if (kind === 'move') return isInteger(columns) && isInteger(rows) ? { kind, columns, rows } : undefined;
  if (kind === 'list') return parseListMessage(message);
  if (typeof event !== 'string' || (stream !== undefined && typeof stream !== 'string')) return undefined;
  if (kind === 'select') return { kind, event, stream };
  const action = actionNames.find((each) => each === message['action']);
  return kind === 'action' && action !== undefined ? { kind, action, event, stream } : undefined;
}
