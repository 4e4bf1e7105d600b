import type { JsonObject, JsonValue } from '../../../src/engine/model';
import type { VerdictCase } from './predictionChecker';

/** One second in nanoseconds, the server's unit of time. */
export const second = 1_000_000_000;
export const hour = 3600 * second;

/** Marker for an unset field in a list of values. */
export const none = Symbol('none');
type OptionalFieldValue = JsonValue | typeof none;

function toFieldObject(field: string, value: OptionalFieldValue): JsonObject {
  return value === none ? {} : { [field]: value };
}

/** Returns helpers that build test cases for changes to a stream or consumer configuration field. */
export function createCaseBuilders(kind: VerdictCase['kind']) {
  const change = (
    field: string,
    from: JsonObject,
    to: JsonObject,
    overrides: Partial<VerdictCase> = {},
  ): VerdictCase => ({
    kind,
    field,
    from,
    to,
    ...overrides,
  });

  /**
   * Builds one test case for each pair of consecutive entries in `values`, changing the field from the first to the
   * second.
   */
  const walk = (
    field: string,
    values: OptionalFieldValue[],
    base: JsonObject = {},
    overrides: Partial<VerdictCase> = {},
  ): VerdictCase[] =>
    values.slice(1).map((value, index) => {
      const from = { ...base, ...toFieldObject(field, values[index] ?? none) };
      return change(field, from, { ...base, ...toFieldObject(field, value) }, overrides);
    });

  /** Builds one case for each change from an unset field to an invalid value. */
  const wrong = (field: string, values: JsonValue[], base: JsonObject = {}): VerdictCase[] =>
    values.map((value) => change(field, base, { ...base, [field]: value }));

  return { change, walk, wrong };
}
