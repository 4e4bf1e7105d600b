import { streamNameOf } from '../../../engine/helpers';
import type { BucketTarget } from '../../ids';
import type { RefreshRequest } from '../refreshRequests';

/** Returns whether a refresh request includes a bucket. */
export function affectsBucket({ context, stream }: RefreshRequest, target: BucketTarget): boolean {
  if (context === undefined) return true;
  return context === target.context && (stream === undefined || stream === streamNameOf(target.bucket));
}
