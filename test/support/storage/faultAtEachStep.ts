import assert from 'node:assert/strict';
import { errorReply, type Fault } from './faultyProxy';
import type { ToolOptions, ToolRun } from './useS3Tool';

export type Hook = NonNullable<ToolOptions['hook']>;

/** Kills the tool after the server has carried out its `step`th change. */
export function killAt(step: number, onHit: () => void): Hook {
  let count = 0;
  return ({ method }, tool): Fault | undefined => {
    if (method === 'GET' || ++count < step) return undefined;
    return count > step ? 'reset' : (reply) => (onHit(), tool.kill('SIGKILL'), reply);
  };
}

/** Rejects the `step`th request with an error that is not retried. The repetition of a listing is not a step. */
export function rejectAt(step: number, onHit: () => void): Hook {
  const unconfirmed = new Set<string>();
  let count = 0;
  return ({ query }) => {
    if (query.has('list-type') && unconfirmed.delete(String(query))) return undefined;
    unconfirmed.add(String(query));
    return ++count === step ? (onHit(), errorReply(400, 'InvalidRequest')) : undefined;
  };
}

/** Calls `attempt` with a fault at each step, until the command ends before that step. */
export async function atEachStep(fault: typeof killAt, attempt: (hook: Hook) => Promise<void>): Promise<void> {
  for (let step = 1, isHit = true; isHit; step++) {
    isHit = false;
    await attempt(fault(step, () => (isHit = true))).catch((cause: unknown) => {
      throw new Error(`At step ${step}: ${String(cause)}`, { cause });
    });
    assert.ok(isHit || step > 3, 'the command made hardly any requests');
  }
}

export function assertNoDamageReported({ code, out }: ToolRun): void {
  assert.ok([null, 0, 1, 3].includes(code), out);
  assert.doesNotMatch(out, /is damaged|"code": ?"(archive|internal|notABackup|fileAccess)/);
}
