import { join } from 'node:path';

/** Returns the folder in which a server stores a stream. `store` is the server's `store_dir`. */
export function streamFolderOf(store: string, stream: string, account = '$G'): string {
  return join(store, 'jetstream', account, 'streams', stream);
}

/** Returns the path of a stream's first block file. */
export function firstBlockOf(store: string, stream: string): string {
  return join(streamFolderOf(store, stream), 'msgs', '1.blk');
}
