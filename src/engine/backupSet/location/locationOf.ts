import { isRemote } from '../../storage/address';
import { bucketLocation } from './bucket/bucketLocation';
import { folderLocation } from './folder/folderLocation';
import type { Location } from './location';

/** Returns the handling of the sets at a path. */
export function locationOf(path: string): Location {
  return isRemote(path) ? bucketLocation : folderLocation;
}
