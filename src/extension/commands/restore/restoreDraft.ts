import type { JsonObject, RestoreOverrides, StreamConfig } from '../../../engine';

/** Stream configuration fields that a restore plan removes or reduces when it disables a copy's outputs. */
const outputFields = ['republish', 'allow_msg_schedules', 'mirror', 'mirror_direct', 'sources'];

/**
 * Returns the planned configuration of a copy whose outputs are disabled, with the output fields (such as `republish`)
 * added back for the draft. Otherwise those fields would count as removed by the user, and the next plan could not
 * offer to keep the outputs active.
 */
export function withOutputs(planned: StreamConfig, backedUp: StreamConfig, overrides: RestoreOverrides): StreamConfig {
  const requested: JsonObject = { ...backedUp, ...overrides.config };
  const fields = outputFields.filter((field) => (requested[field] ?? null) !== null);
  return { ...planned, ...Object.fromEntries(fields.map((field) => [field, requested[field]])) };
}

/** Returns the overrides and the new name that an edited draft specifies. A field that the draft lacks is removed. */
export function buildChangeFromDraft(
  backedUp: StreamConfig,
  { name, ...edited }: JsonObject,
): { overrides: RestoreOverrides; renameTo?: string } {
  const removedFields = Object.keys(backedUp).filter((field) => field !== 'name' && !(field in edited));
  const config = { ...edited, ...Object.fromEntries(removedFields.map((field) => [field, null])) };
  const renamed = typeof name === 'string' && name !== backedUp.name ? { renameTo: name } : {};
  return { overrides: { config }, ...renamed };
}
