import type { SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { withoutNullFields } from '../../../config/fields/withoutNullFields';
import { updateTable } from '../../../config/verdict/server/updateTable';
import type { JsonObject, StreamConfig } from '../../../model';
import { joinNames } from '../../../util/text/format';
import type { LiveAccount } from '../read/liveAccount';

/** Returns the fields of a stream that cannot return to their previous values. */
export function listIrreversibleFields(previous: JsonObject, current: JsonObject, mayRecreate: boolean): string[] {
  const restrictions = updateTable.stream.filter(({ isFinal }) => isFinal || !mayRecreate);
  return restrictions.flatMap(({ field, rule }) => {
    if (rule === 'only set' && current[field] && !previous[field]) return field;
    return rule === 'only removed' && previous[field] && !current[field] ? field : [];
  });
}

/** Returns whether irreversible fields rule out any undo. The settings of a mirror or an open stream no longer fit. */
export function preventsUndo(fields: readonly string[]): boolean {
  return fields.includes('mirror') || fields.includes('sealed');
}

/** Gives a configuration of an undo folder the live values of its irreversible fields, so that its other fields apply. */
export function keepIrreversibleFields(
  source: SourceConfiguration,
  account: LiveAccount,
  mayRecreate: boolean,
): SourceConfiguration {
  const live = account.streams.get(source.stream)?.config;
  if (source.kind !== 'stream' || live === undefined) return source;
  const fields = listIrreversibleFields(source.config, live, mayRecreate);
  if (fields.length === 0) return source;
  const keep = (config: StreamConfig, what: string) => {
    const warning = `The change of ${joinNames(fields)} cannot be undone, so the stream keeps ${what}.`;
    return { ...source, config, warnings: [...(source.warnings ?? []), warning] };
  };
  if (preventsUndo(fields)) return keep(live, 'its whole configuration');
  // The server rejects rollups in a stream that denies purges.
  const kept = fields.includes('deny_purge') ? [...fields, 'allow_rollup_hdrs'] : fields;
  const values = Object.fromEntries(kept.map((field) => [field, live[field] ?? null]));
  return keep(withoutNullFields({ ...source.config, ...values }), 'that change');
}
