import type { BatchPlace } from '../model';
import { readMessageHeaders } from './messageHeaders';

/** Returns undefined if a message's header block names no atomic batch. */
export function readBatchPlace(block: Uint8Array): BatchPlace | undefined {
  const headers = readMessageHeaders(block);
  const read = (header: string) => headers.find(([name]) => name === `Nats-Batch-${header}`)?.[1];
  const id = read('Id');
  const position = Number(read('Sequence'));
  if (id === undefined || !Number.isSafeInteger(position)) return undefined;
  return { id, position, isLast: read('Commit') !== undefined };
}

/** Returns a message's place if more messages of its batch should follow it. */
export function readOpenBatch(block: Uint8Array): BatchPlace | undefined {
  const place = readBatchPlace(block);
  return place?.isLast === false ? place : undefined;
}
