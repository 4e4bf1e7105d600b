import { isDeepStrictEqual } from 'node:util';
import type { Definitions, Schema } from './schema';
import { shortNameOf, type Surface } from './surface';

export interface BreakingChange {
  /** The name or value that an upgrade step must mention. */
  name: string;
  text: string;
}

/**
 * Lists the changes that would break a program written against a release. Additions are allowed: names, optional
 * inputs, more types for an input, output fields, and more values or object variants for an output.
 */
export function findBreakingChanges(released: Surface, current: Surface): BreakingChange[] {
  const removed = released.names.filter((name) => !current.names.includes(name));
  const breaks = removed.map((name) => breakAt(name, 'was removed'));
  for (const direction of ['inputs', 'outputs'] as const) {
    const comparer = new SchemaComparer(direction, released.definitions, current.definitions);
    for (const [name, schema] of Object.entries(released[direction])) {
      breaks.push(...comparer.compare(name, schema, current[direction][name]));
    }
  }
  return breaks;
}

function breakAt(path: string, change: string, name: string = shortNameOf(path)): BreakingChange {
  return { name, text: `${path} ${change}` };
}

class SchemaComparer {
  /** Schema pairs that are currently being compared, used to detect recursive types. */
  private readonly inProgress: [Schema, Schema][] = [];

  constructor(
    private readonly direction: 'inputs' | 'outputs',
    private readonly releasedDefinitions: Definitions,
    private readonly currentDefinitions: Definitions,
  ) {}

  compare(path: string, released: Schema, current: Schema | undefined): BreakingChange[] {
    if (current === undefined) return [breakAt(path, 'was removed')];
    if (this.inProgress.some(([a, b]) => a === released && b === current)) return [];
    this.inProgress.push([released, current]);
    const before = listVariants(released, this.releasedDefinitions);
    const after = listVariants(current, this.currentDefinitions);
    // The variant at the same position is usually compatible, which saves comparing all pairs.
    const breaks = before.flatMap((variant, index) =>
      this.compareWithClosest(path, variant, [...after.slice(index), ...after.slice(0, index)]),
    );
    this.inProgress.pop();
    if ('default' in released && !isDeepStrictEqual(released.default, current.default)) {
      breaks.push(breakAt(path, 'has another default'));
    }
    if (released.scope !== current.scope) breaks.push(breakAt(path, 'has another scope'));
    if (this.direction === 'outputs' && before.every(({ type }) => type !== undefined)) {
      const added = after.filter(({ type }) => !before.some((variant) => variant.type === type));
      breaks.push(...added.map(({ type }) => breakAt(path, `can now be ${String(type ?? 'anything')}`)));
    }
    return [...new Map(breaks.map((each) => [each.text, each])).values()];
  }

  /**
   * Returns the breaking changes between a released union variant and its closest current match. The list is empty if
   * any current variant is compatible.
   */
  private compareWithClosest(path: string, released: Schema, candidates: Schema[]): BreakingChange[] {
    const isAccepted = (type: Schema['type']) =>
      this.direction === 'inputs' && (type === undefined || (type === 'number' && released.type === 'integer'));
    const results: BreakingChange[][] = [];
    for (const candidate of candidates.filter(({ type }) => type === released.type || isAccepted(type))) {
      const breaks = candidate.type === undefined ? [] : this.compareVariants(path, released, candidate);
      if (breaks.length === 0) return [];
      results.push(breaks);
    }
    return (
      results.sort((a, b) => a.length - b.length)[0] ?? [
        breakAt(path, `is no longer ${String(released.type ?? 'anything')}`),
      ]
    );
  }

  private compareVariants(path: string, released: Schema, current: Schema): BreakingChange[] {
    const breaks = findNarrowedValues(path, released, current);
    if (released.items) breaks.push(...this.compare(`${path}[]`, released.items, current.items));
    for (const [name, schema] of Object.entries(released.properties ?? {})) {
      breaks.push(...this.compare(`${path}.${name}`, schema, current.properties?.[name]));
    }
    if (typeof released.additionalProperties === 'object') {
      const currentAdditional =
        typeof current.additionalProperties === 'object' ? current.additionalProperties : undefined;
      breaks.push(...this.compare(`${path}.*`, released.additionalProperties, currentAdditional));
    }
    const before = released.required ?? [];
    const after = current.required ?? [];
    if (this.direction === 'inputs') {
      breaks.push(
        ...after.filter((name) => !before.includes(name)).map((name) => breakAt(`${path}.${name}`, 'is now required')),
      );
    } else {
      const optional = before.filter((name) => !after.includes(name) && current.properties?.[name] !== undefined);
      breaks.push(...optional.map((name) => breakAt(`${path}.${name}`, 'is now optional')));
    }
    return breaks;
  }
}

/** Resolves references and unions into schemas that have at most one type each. */
function listVariants(schema: Schema, definitions: Definitions): Schema[] {
  if (schema.$ref !== undefined) return listVariants(definitions[schema.$ref]!, definitions);
  if (schema.anyOf !== undefined) return schema.anyOf.flatMap((member) => listVariants(member, definitions));
  return Array.isArray(schema.type) ? schema.type.map((type) => ({ ...schema, type })) : [schema];
}

function findNarrowedValues(path: string, released: Schema, current: Schema): BreakingChange[] {
  const changes: BreakingChange[] = [];
  if (current.enum !== undefined) {
    const lost = released.enum?.filter((value) => !current.enum?.includes(value));
    if (lost === undefined) changes.push(breakAt(path, `is now limited to ${JSON.stringify(current.enum)}`));
    else
      changes.push(
        ...lost.map((value) => breakAt(path, `lost the value ${JSON.stringify(value)}`, shortNameOf(String(value)))),
      );
  }
  if ((current.minimum ?? -Infinity) > (released.minimum ?? -Infinity))
    changes.push(breakAt(path, 'has a higher minimum'));
  if ((current.maximum ?? Infinity) < (released.maximum ?? Infinity))
    changes.push(breakAt(path, 'has a lower maximum'));
  if ((current.minItems ?? 0) > (released.minItems ?? 0)) changes.push(breakAt(path, 'needs more items'));
  if ((current.maxItems ?? Infinity) < (released.maxItems ?? Infinity))
    changes.push(breakAt(path, 'allows fewer items'));
  if (current.pattern !== undefined && current.pattern !== released.pattern)
    changes.push(breakAt(path, 'has another pattern'));
  return changes;
}
