/** The fields of a stream's configuration that make the server remove messages. */
export const limitFields = ['max_age', 'max_msgs', 'max_bytes', 'max_msgs_per_subject'] as const;
export type LimitField = (typeof limitFields)[number];

/** Returns a limit as a number. Servers write 0 or -1 for unlimited, which becomes `Infinity`. */
export function limitOf(config: Partial<Record<LimitField, unknown>>, field: LimitField): number {
  const limit = config[field];
  return (typeof limit === 'number' || typeof limit === 'bigint') && limit > 0 ? Number(limit) : Infinity;
}
