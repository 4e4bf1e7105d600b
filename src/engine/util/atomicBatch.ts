import { readMessageHeaders } from './messageHeaders';

/** The place of a stored message in an atomic batch (2.12+). The messages of a batch have consecutive sequences. */
export interface BatchPlace {
  id: string;
  /** Position in the batch, starting at 1. */
  position: number;
  isLast: boolean;
}

/** Returns undefined if a message's header block names no atomic batch. */
export function readBatchPlace(block: Uint8Array): BatchPlace | undefined {
  const headers = readMessageHeaders(block);
  const read = (header: string) => headers.find(([name]) => name === `Nats-Batch-${header}`)?.[1];
  const id = read('Id');
  const position = Number(read('Sequence'));
  if (id === undefined || !Number.isSafeInteger(position)) return undefined;
  return { id, position, isLast: read('Commit') !== undefined };
}
