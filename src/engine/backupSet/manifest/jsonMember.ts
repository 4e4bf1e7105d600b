import { setImmediate } from 'node:timers/promises';
import { findMisspelling } from '../../config/fields/fieldSpelling';
import { withoutNullFields } from '../../config/fields/withoutNullFields';
import { BackupError } from '../../errors';
import type { JsonObject, JsonValue } from '../../model';
import type { ConfigurationKind } from '../../results/configurationResults';
import { describeInvalidName } from '../../util/existingName';
import { isObject } from '../../util/isObject';
import { isCount } from '../../util/json/isInteger';

/**
 * Matches paths that could escape their folder: an empty, `.` or `..` segment, a NUL, or a Windows backslash, drive or
 * alternate data stream.
 */
const unsafePathPattern = /(?:^|\/)\.{0,2}(?:\/|$)|[\\:\0]/;

/**
 * An untrusted value in a JSON file. Each accessor returns the value if it has the expected type. Otherwise it throws
 * BackupError `archiveDamaged` with the file name and the value's location.
 */
export class JsonMember {
  private constructor(
    private readonly value: JsonValue | undefined,
    private readonly file: string,
    private readonly key: string | number,
    private readonly parent?: JsonMember,
  ) {}

  /** Wraps the root object of a file. `path` is the file's path, for error messages. */
  static root(value: JsonObject, path: string): JsonMember {
    return new JsonMember(value, path, '');
  }

  find(name: string): JsonMember | undefined {
    const object = this.object();
    return Object.hasOwn(object, name) ? new JsonMember(object[name], this.file, name, this) : undefined;
  }

  get(name: string): JsonMember {
    return this.find(name) ?? this.fail(`is missing ${JSON.stringify(name)}`);
  }

  object(): JsonObject {
    return isObject(this.value) ? this.value : this.fail('is not an object');
  }

  /**
   * Returns a configuration object, rejecting field spellings that a server would interpret differently than this code.
   */
  configuration(kind: ConfigurationKind): JsonObject {
    const config = this.object();
    const misspelled = findMisspelling(kind, config);
    return misspelled === undefined ? withoutNullFields(config) : this.fail(misspelled.message.replace(/\.$/, ''));
  }

  list<T>(read: (element: JsonMember) => T): T[] {
    return this.elements().map((element, index) => read(new JsonMember(element, this.file, index, this)));
  }

  record<T>(read: (member: JsonMember) => T): Record<string, T> {
    return Object.fromEntries(Object.keys(this.object()).map((name) => [name, read(this.get(name))]));
  }

  /** Reads a potentially long list, yielding to the event loop periodically. */
  async readLongList<T>(read: (element: JsonMember) => T): Promise<T[]> {
    const list: T[] = [];
    for (const [index, element] of this.elements().entries()) {
      if (index % 500 === 499) await setImmediate();
      list.push(read(new JsonMember(element, this.file, index, this)));
    }
    return list;
  }

  text(): string {
    return typeof this.value === 'string' ? this.value : this.fail('is not a string');
  }

  /** Returns a valid stream or consumer name. */
  entityName(kind: 'stream' | 'consumer'): string {
    const name = this.text();
    const nameProblem = describeInvalidName(kind, name);
    return nameProblem === undefined ? name : this.fail(nameProblem);
  }

  textMatching(pattern: RegExp): string {
    const text = this.text();
    return pattern.test(text) ? text : this.fail('has an invalid format');
  }

  time(): string {
    const text = this.text();
    return Number.isNaN(Date.parse(text)) ? this.fail('is not a valid time') : text;
  }

  /** Returns a nonnegative safe integer. */
  count(): number {
    return isCount(this.value) ? this.value : this.fail('is not a nonnegative integer');
  }

  /** Parses a decimal string as an unsigned 64-bit integer. */
  sequence(): bigint {
    const sequence = BigInt(this.textMatching(/^\d{1,20}$/));
    return sequence < 2n ** 64n ? sequence : this.fail('does not fit in 64 bits');
  }

  oneOf<T extends string | boolean>(values: readonly T[]): T {
    return values.find((value) => value === this.value) ?? this.fail(`is not one of ${values.join(', ')}`);
  }

  /** Returns a relative path with forward slashes that cannot escape its folder, even on Windows. */
  path(): string {
    const path = this.text();
    return unsafePathPattern.test(path) ? this.fail('is not a path inside the backup set') : path;
  }

  /** Returns a path that has a single segment. */
  fileName(): string {
    const name = this.path();
    return name.includes('/') ? this.fail('is not a valid file name') : name;
  }

  /**
   * Throws if two elements read from this list have the same name. Ignores undefined names and yields to the event loop
   * periodically.
   */
  async assertDistinct<T>(list: readonly T[], nameOf: (element: T) => string | undefined): Promise<void> {
    const seen = new Set<string>();
    for (const [index, element] of list.entries()) {
      if (index % 5000 === 4999) await setImmediate();
      const name = nameOf(element);
      if (name === undefined) continue;
      if (seen.has(name)) this.fail(`lists ${JSON.stringify(name)} twice`);
      seen.add(name);
    }
  }

  private elements(): JsonValue[] {
    return Array.isArray(this.value) ? this.value : this.fail('is not an array');
  }

  private formatLocation(): string {
    const parentLocation = this.parent?.formatLocation() ?? '';
    return parentLocation === '' ? String(this.key) : `${parentLocation}.${this.key}`;
  }

  private fail(what: string): never {
    throw new BackupError(
      'archiveDamaged',
      `${this.file} is damaged: ${this.formatLocation() || 'the manifest'} ${what}.`,
    );
  }
}
