import type { JsonObject } from '../../../model';
import { fieldsOf } from '../../fields/knownFields';
import { isAtLeast } from '../../../util/serverVersion';
import { integer, normalForm, object, objects, text, texts } from '../server/normalForm';
import type { RuleContext } from '../server/ruleContext';

/** A field that the server stores with a different value than was sent, and the reason. */
export interface Override {
  field: string;
  reason: string;
}

/** The stages of the server's processing of a configuration. All are in normal form. */
export interface StoredConfiguration {
  /**
   * Configuration with defaults and implied values applied. The server validates this and compares it with the existing
   * stream.
   */
  checked: JsonObject;
  /** Configuration that the server stores. */
  config: JsonObject;
  /** Fields that the server sets regardless of the value sent. */
  overrides: Override[];
}

/** Returns the normal form with the defaults that depend on the stream's other fields. */
export function withStreamDefaults(given: JsonObject, version: string): JsonObject {
  const config: JsonObject = { ...normalForm('stream', given) };
  if (integer(config, 'duplicate_window') === 0n && hasDuplicateWindow(config, version)) {
    const { usual = 0 } = fieldsOf('stream')['duplicate_window'] ?? {};
    const age = integer(config, 'max_age');
    config['duplicate_window'] = age !== 0n && age < BigInt(usual) ? (config['max_age'] ?? 0) : usual;
  }
  const hasMirrorOrSources = object(config, 'mirror') !== undefined || objects(config, 'sources').length > 0;
  if (texts(config, 'subjects').length === 0 && !hasMirrorOrSources) config['subjects'] = [text(config, 'name')];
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
  const overrides = inheritDirect(config, server);
  overrides.push(...enableRequiredFields(config));
  const checked = { ...config };
  if (!isCreate) defaultRepublishDestination(config, server.version);
  overrides.push(...seal(config), ...dropMirrorDuplicateWindow(config, server));
  return { checked, config, overrides };
}

/**
 * Returns whether the stream gets a default duplicate window. Mirrors do not, and since 2.14 neither do streams with
 * sources.
 */
function hasDuplicateWindow(config: JsonObject, version: string): boolean {
  if (object(config, 'mirror') !== undefined) return false;
  return !isAtLeast(version, 14) || objects(config, 'sources').length === 0;
}

/** Since 2.11, republishing all messages uses the subjects produced by the stream's own subject transform. */
function applyTransformToRepublish(config: JsonObject, version: string): void {
  const [republish, transform] = [object(config, 'republish'), object(config, 'subject_transform')];
  if (!isAtLeast(version, 11) || republish === undefined || transform === undefined) return;
  const all = republish['src'] === '>' && republish['dest'] === '>';
  const subjects = texts(config, 'subjects');
  if (!all || subjects.length !== 1 || subjects[0] !== transform['src']) return;
  config['republish'] = { ...republish, src: transform['dest'], dest: transform['dest'] };
}

/** On update, the server replaces an empty republish destination with ">", after it has checked for a cycle. */
function defaultRepublishDestination(config: JsonObject, version: string): void {
  const republish = object(config, 'republish');
  if (republish?.['dest'] === '' && isAtLeast(version, 10)) config['republish'] = { ...republish, dest: '>' };
}

/** Sets a mirror's `mirror_direct` from its origin's `allow_direct`. */
function inheritDirect(config: JsonObject, { streams, version }: RuleContext): Override[] {
  const mirror = object(config, 'mirror');
  if (mirror === undefined) return [];
  // Server 2.9 looks up the origin in this account even if it is external.
  if (object(mirror, 'external') !== undefined && isAtLeast(version, 10)) return [];
  const origin = streams.find(text(mirror, 'name'));
  if (origin === undefined) return [];
  const direct = origin['allow_direct'] === true;
  if (config['mirror_direct'] === direct) return [];
  config['mirror_direct'] = direct;
  const reason = `A mirror inherits this value from allow_direct on its origin. Set allow_direct on stream ${origin.name}.`;
  return [{ field: 'mirror_direct', reason }];
}

/**
 * Enables the fields that delete markers and schedules require. Both are implemented as messages with rollup headers.
 */
function enableRequiredFields(config: JsonObject): Override[] {
  const overrides: Override[] = [];
  const set = (field: string, value: boolean, because: string) => {
    if (config[field] === value) return;
    config[field] = value;
    overrides.push({ field, reason: `The server sets ${field} to ${value} because of ${because}.` });
  };
  const markers = integer(config, 'subject_delete_marker_ttl') > 0n;
  if (markers) set('allow_msg_ttl', true, 'subject_delete_marker_ttl');
  const because = markers ? 'subject_delete_marker_ttl' : 'allow_msg_schedules';
  if ((markers || config['allow_msg_schedules'] === true) && config['allow_rollup_hdrs'] !== true) {
    set('allow_rollup_hdrs', true, because);
    set('deny_purge', false, because);
  }
  return overrides;
}

/**
 * Handles a mirror's duplicate window, which has no effect. The server removes it when it loads the stored
 * configuration.
 */
function dropMirrorDuplicateWindow(config: JsonObject, { clustered }: RuleContext): Override[] {
  if (object(config, 'mirror') === undefined || integer(config, 'duplicate_window') === 0n) return [];
  const field = 'duplicate_window';
  if (!clustered)
    return [{ field, reason: 'This field has no effect on a mirror and is cleared when the server restarts.' }];
  config[field] = 0;
  return [{ field, reason: 'This field has no effect on a mirror, and the cluster clears it.' }];
}

function seal(config: JsonObject): Override[] {
  if (config['sealed'] !== true) return [];
  const sealed = { max_age: 0, discard: 'new', deny_delete: true, deny_purge: true, allow_rollup_hdrs: false };
  return Object.entries(sealed).flatMap(([field, value]) => {
    if (config[field] === value || (value === 0 && integer(config, field) === 0n)) return [];
    config[field] = value;
    return [{ field, reason: `The server always sets ${field} to ${JSON.stringify(value)} on a sealed stream.` }];
  });
}
