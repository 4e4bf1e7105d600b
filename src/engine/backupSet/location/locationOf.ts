import { isRemote } from '../../storage/address';
import { folderLocation } from './folder/folderLocation';
import type { Location } from './location';
import { bucketLocation } from './s3/s3Location';

/** Returns the handling of the sets at a path. */
export function locationOf(path: string): Location {
  return isRemote(path) ? bucketLocation : folderLocation;
}
