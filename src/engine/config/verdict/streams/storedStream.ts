import type { JsonObject } from '../../../model';
import { fieldsOf } from '../../fields/knownFields';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import {
  integerField,
  toNormalForm,
  objectField,
  objectArrayField,
  stringField,
  stringArrayField,
} from '../server/normalForm';
import type { RuleContext } from '../server/ruleContext';

/** A field that the server stores with a different value than was sent, and the reason. */
export interface FieldOverride {
  field: string;
  reason: string;
}

/** A normalized configuration as the server validates it and as the server stores it. */
export interface StoredConfiguration {
  /**
   * Configuration with defaults and implied values applied. The server validates this and compares it with the existing
   * stream.
   */
  checked: JsonObject;
  /** Configuration that the server stores. */
  config: JsonObject;
  /** Fields that the server sets regardless of the value sent. */
  overrides: FieldOverride[];
}

/** Normalizes a stream configuration and fills in the defaults that depend on its other fields. */
export function withStreamDefaults(given: JsonObject, version: string): JsonObject {
  const config: JsonObject = { ...toNormalForm('stream', given) };
  if (integerField(config, 'duplicate_window') === 0n && hasDuplicateWindow(config, version)) {
    const { usual: defaultWindow = 0 } = fieldsOf('stream')['duplicate_window'] ?? {};
    const age = integerField(config, 'max_age');
    config['duplicate_window'] = age !== 0n && age < BigInt(defaultWindow) ? (config['max_age'] ?? 0) : defaultWindow;
  }
  const hasMirrorOrSources =
    objectField(config, 'mirror') !== undefined || objectArrayField(config, 'sources').length > 0;
  if (stringArrayField(config, 'subjects').length === 0 && !hasMirrorOrSources)
    config['subjects'] = [stringField(config, 'name')];
  return config;
}

/**
 * Predicts the stream configuration that the server stores, including all values that it fills in. Ignores server-level
 * limits (`jetstream { limits {…} }`), which clients cannot read.
 *
 * @param isCreate Whether the stream is being created rather than updated.
 */
export function predictStoredStream(desired: JsonObject, server: RuleContext, isCreate: boolean): StoredConfiguration {
  const config = withStreamDefaults(desired, server.version);
  applyTransformToRepublish(config, server.version);
  const overrides = inheritMirrorDirect(config, server);
  overrides.push(...enableRequiredFields(config));
  const checked = { ...config };
  if (!isCreate) fillRepublishDestination(config, server.version);
  overrides.push(...applySealedOverrides(config), ...dropMirrorDuplicateWindow(config, server));
  return { checked, config, overrides };
}

/**
 * Returns whether the stream gets a default duplicate window. Mirrors do not, and since 2.14 neither do streams with
 * sources.
 */
function hasDuplicateWindow(config: JsonObject, version: string): boolean {
  if (objectField(config, 'mirror') !== undefined) return false;
  return !isServerVersionAtLeast(version, 14) || objectArrayField(config, 'sources').length === 0;
}

/**
 * Rewrites a republish of all subjects to use the destination of the stream's subject transform, as servers 2.11 and
 * later do.
 */
function applyTransformToRepublish(config: JsonObject, version: string): void {
  const republish = objectField(config, 'republish');
  const transform = objectField(config, 'subject_transform');
  if (!isServerVersionAtLeast(version, 11) || republish === undefined || transform === undefined) return;
  const republishesAll = republish['src'] === '>' && republish['dest'] === '>';
  const subjects = stringArrayField(config, 'subjects');
  if (!republishesAll || subjects.length !== 1 || subjects[0] !== transform['src']) return;
  config['republish'] = { ...republish, src: transform['dest'], dest: transform['dest'] };
}

/**
 * Replaces an empty republish destination with ">". Servers 2.10 and later do this on update, after they check for a
 * cycle.
 */
function fillRepublishDestination(config: JsonObject, version: string): void {
  const republish = objectField(config, 'republish');
  if (republish?.['dest'] === '' && isServerVersionAtLeast(version, 10))
    config['republish'] = { ...republish, dest: '>' };
}

/** Sets a mirror's `mirror_direct` from its origin's `allow_direct`. */
function inheritMirrorDirect(config: JsonObject, { streams, version }: RuleContext): FieldOverride[] {
  const mirror = objectField(config, 'mirror');
  if (mirror === undefined) return [];
  // Server 2.9 looks up the origin in this account even if it is external.
  if (objectField(mirror, 'external') !== undefined && isServerVersionAtLeast(version, 10)) return [];
  const origin = streams.find(stringField(mirror, 'name'));
  if (origin === undefined) return [];
  const allowsDirect = origin['allow_direct'] === true;
  if (config['mirror_direct'] === allowsDirect) return [];
  config['mirror_direct'] = allowsDirect;
  const reason = `A mirror inherits this value from allow_direct on its origin. Set allow_direct on stream ${origin.name}.`;
  return [{ field: 'mirror_direct', reason }];
}

/**
 * Enables the fields that delete markers and schedules require. Both are implemented as messages with rollup headers.
 */
function enableRequiredFields(config: JsonObject): FieldOverride[] {
  const overrides: FieldOverride[] = [];
  const set = (field: string, value: boolean, causingField: string) => {
    if (config[field] === value) return;
    config[field] = value;
    overrides.push({ field, reason: `The server sets ${field} to ${value} because of ${causingField}.` });
  };
  const hasDeleteMarkers = integerField(config, 'subject_delete_marker_ttl') > 0n;
  if (hasDeleteMarkers) set('allow_msg_ttl', true, 'subject_delete_marker_ttl');
  const causingField = hasDeleteMarkers ? 'subject_delete_marker_ttl' : 'allow_msg_schedules';
  if ((hasDeleteMarkers || config['allow_msg_schedules'] === true) && config['allow_rollup_hdrs'] !== true) {
    set('allow_rollup_hdrs', true, causingField);
    set('deny_purge', false, causingField);
  }
  return overrides;
}

/**
 * Reports that a mirror's `duplicate_window` has no effect, and clears the field in a cluster. A standalone server
 * clears it only when it reloads the stored configuration.
 */
function dropMirrorDuplicateWindow(config: JsonObject, { clustered }: RuleContext): FieldOverride[] {
  if (objectField(config, 'mirror') === undefined || integerField(config, 'duplicate_window') === 0n) return [];
  const field = 'duplicate_window';
  if (!clustered)
    return [{ field, reason: 'This field has no effect on a mirror and is cleared when the server restarts.' }];
  config[field] = 0;
  return [{ field, reason: 'This field has no effect on a mirror, and the cluster clears it.' }];
}

function applySealedOverrides(config: JsonObject): FieldOverride[] {
  if (config['sealed'] !== true) return [];
  const sealed = { max_age: 0, discard: 'new', deny_delete: true, deny_purge: true, allow_rollup_hdrs: false };
  return Object.entries(sealed).flatMap(([field, value]) => {
    if (config[field] === value || (value === 0 && integerField(config, field) === 0n)) return [];
    config[field] = value;
    return [{ field, reason: `The server always sets ${field} to ${JSON.stringify(value)} on a sealed stream.` }];
  });
}
