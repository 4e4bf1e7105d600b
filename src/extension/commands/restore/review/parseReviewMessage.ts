import { isObject } from '../../../../engine/helpers';
import type { FieldName, LinkName, ReviewMessage, RowAction, RowId } from '../../../../webview/protocol/restoreReview';
import { isInteger, parseListMessage } from '../../../ui/listView';

const actions: readonly RowAction[] = ['restore', 'rename', 'merge', 'replace', 'replaceEmpty', 'update', 'skip'];
const links: readonly LinkName[] = ['compare', 'showConfiguration', 'resolveOperation', 'copyDeleteCommands'];

/** The fields that can have the same value for all streams. */
export const sharedFields: readonly FieldName[] = [
  'until',
  'filter',
  'nextSequence',
  'replicas',
  'cluster',
  'tags',
  'outputs',
  'config',
];
const fields: readonly FieldName[] = ['name', 'subjects', ...sharedFields];

/** The values of the fields that are drop-down lists. */
const listValues: Partial<Record<FieldName, RegExp>> = { replicas: /^[1-5]?$/, outputs: /^(in)?active$/ };

/** Validates a message from the page. Returns undefined if the page could not have sent it. */
export function parseReviewMessage(message: unknown, rowCount: number): ReviewMessage | undefined {
  if (!isObject(message)) return undefined;
  const { kind, row, value, revision } = message;
  if (kind === 'refresh') return { kind };
  if (kind === 'run') return isInteger(revision) ? { kind, revision } : undefined;
  if (kind === 'list') return parseListMessage(message);
  if (!isRowId(row, rowCount)) return undefined;
  if (kind === 'toggle') return { kind, row };
  const action = actions.find((each) => each === value);
  const link =
    isInteger(message['link']) && row !== 'all' ? message['link'] : links.find((each) => each === message['link']);
  if (kind === 'action') return action && { kind, row, value: action };
  if (kind === 'link') return link === undefined ? undefined : { kind, row, link };
  const field = (row === 'all' ? sharedFields : fields).find((each) => each === message['field']);
  if (kind !== 'edit' || field === undefined || typeof value !== 'string') return undefined;
  return listValues[field]?.test(value) === false ? undefined : { kind, row, field, value };
}

function isRowId(value: unknown, rowCount: number): value is RowId {
  return value === 'all' || (isInteger(value) && value >= 0 && value < rowCount);
}
