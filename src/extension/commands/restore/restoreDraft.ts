import type { JsonObject, RestoreOverrides, StreamConfig } from '../../../engine';

/** Fields that the plan of an inactive copy removes or reduces. */
const outputFields = ['republish', 'allow_msg_schedules', 'mirror', 'mirror_direct', 'sources'];

/**
 * Returns the planned configuration of an inactive copy with its outputs restored. Without them, a field that is
 * missing from the draft would count as removed by the user, and the next plan could not offer to keep it active.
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
