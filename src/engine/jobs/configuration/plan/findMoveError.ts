import { findRecreationObstacle } from '../../../config/verdict/server/findRecreationObstacle';
import type { RuleContext } from '../../../config/verdict/server/ruleContext';
import { BackupError } from '../../../errors';
import type { JsonObject, StreamConfig } from '../../../model';
import { joinNames } from '../../../util/text/format';
import { listLimitsAgainstMove } from '../../steps/sizeLimits';

/** Returns the error for an update that would evict a stream's backlog as it moves, which no steps can prevent. */
export function findMoveError(
  live: JsonObject,
  wanted: JsonObject,
  server: RuleContext,
): { error: BackupError; canRecreate: boolean } | undefined {
  const [from, to] = [live, wanted] as [StreamConfig, StreamConfig];
  const limits = joinNames(listLimitsAgainstMove(from, to, server));
  if (limits === '') return undefined;
  const text =
    `Stream ${from.name} could lose its backlog if it moved with ${limits}, because its new replicas store recently discarded messages again. ` +
    `Move it without ${limits}, and set the limit again in the next apply.`;
  const canRecreate = findRecreationObstacle([live, wanted], server.version) === undefined;
  return { error: new BackupError('notSupported', text), canRecreate };
}
