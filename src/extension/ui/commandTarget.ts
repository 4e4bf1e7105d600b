import type { CommandTarget } from '../ids';

const targetPrototype = {};

/**
 * Creates a command argument that selects a target, as a row does. A plain object would be mistaken for options, and
 * the command would skip its prompts. Undefined fields are omitted.
 */
export function createCommandTarget(fields: {
  [Field in keyof CommandTarget]?: CommandTarget[Field] | undefined;
}): CommandTarget {
  const defined = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.assign(Object.create(targetPrototype) as CommandTarget, Object.fromEntries(defined));
}
