import { annotationPattern } from '../fields/annotations';
import { consumerConfigOrder, streamConfigOrder, streamFields } from '../fields/fieldOrder';
import { findIntendedName } from '../fields/findIntendedField';
import { allFields } from '../fields/knownFields';

/** Fields that are also common in unrelated JSON. */
export const commonFields: ReadonlySet<string> = new Set(['name', 'description', 'metadata']);

/** Fields that identify a configuration on their own, in any letter case and with or without underscores. */
const telltaleFieldPattern =
  /^(durable_?name|(ack|deliver|replay)_?policy|filter_?subjects?|max_?msgs(_?per_?subject)?|duplicate_?window)$/;

/** Fields of package manifests and Kubernetes resources, which are rare in a configuration. */
const foreignFields = ['version', 'kind', 'apiversion'];

/** Paths of the objects that can be a configuration: the root, stream or consumer info, and lists of either. */
const candidatePathPattern = /^(\/(streams|consumers))?(\/\[\])?(\/config)?$/;

/** Matches a string or word, with the colon that makes it a property name, or else a bracket. */
const tokenPattern = /(?:"((?:[^"\\\n]|\\.)*)"?|(\w+)['\u201d]?)(\s*:)?|[{}[\]]/g;

/** Matches the start of an object or a list of objects, in JSON or YAML. */
const objectValuePattern = /^\s*(\[\s*)?(\{|(-\s+)?\w+:\s)/;

/** Depth below which no object matches {@link candidatePathPattern}. */
const maxCandidateDepth = 4;

/**
 * Returns whether a text was meant as a stream or consumer configuration, judging by its property names. The text can
 * be invalid JSON, or YAML.
 */
export function looksLikeConfiguration(text: string): boolean {
  // Names outside any braces belong to YAML, or to JSON whose opening brace is missing.
  const outside = { path: '', names: new Set<string>() };
  const open: (typeof outside)[] = [];
  let extraDepth = 0;
  let lastName: string | undefined;
  const isMatch = ({ path, names }: typeof outside) => candidatePathPattern.test(path) && hasConfigurationFields(names);
  for (const { 0: token, 1: quoted, 2: word, 3: colon, index } of text.matchAll(tokenPattern)) {
    const parent = open.at(-1);
    const name = colon === undefined ? undefined : (quoted ?? word)?.toLowerCase();
    if (token === '{' || token === '[') {
      const path = `${parent?.path ?? ''}${lastName === undefined ? '' : `/${lastName}`}${token === '[' ? '/[]' : ''}`;
      if (open.length < maxCandidateDepth) open.push({ path, names: new Set() });
      else extraDepth += 1;
    } else if (token === '}' || token === ']') {
      if (extraDepth > 0) extraDepth -= 1;
      else if (parent !== undefined && isMatch(parent)) return true;
      else open.pop();
    } else if (name !== undefined && extraDepth === 0) {
      const isNestedYaml = parent === undefined && quoted === undefined && index > 0 && text[index - 1] !== '\n';
      // Build tools list file names under "sources", whereas a stream lists objects.
      const end = index + token.length;
      const isFileList = name === 'sources' && !objectValuePattern.test(text.slice(end, end + 200));
      if (!isNestedYaml) (parent ?? outside).names.add(isFileList ? 'source files' : name);
    }
    lastName = name;
  }
  return [outside, ...open].some(isMatch);
}

function hasConfigurationFields(names: ReadonlySet<string>): boolean {
  const all = [...names].filter((name) => !annotationPattern.test(name));
  if (all.some((name) => telltaleFieldPattern.test(name))) return true;
  if (names.has('name') && names.has('subjects')) return true;
  if (['type', 'configuration', 'checksum'].every((envelopeField) => names.has(envelopeField))) return true;
  if (all.some((name) => (findIntendedName(name, allFields) ?? name) === 'name') && hasOnlyIntendedFields(all))
    return true;
  // Words such as "storage" and "compression" occur in many formats, so they count only among other known fields.
  const known = all.filter(
    (name) => Object.hasOwn(streamConfigOrder, name) || Object.hasOwn(consumerConfigOrder, name),
  );
  const specificCount = known.filter((name) => !commonFields.has(name)).length;
  if (specificCount < 2 && foreignFields.some((name) => names.has(name))) return false;
  if (names.has('name') && (names.has('mirror') || names.has('sources'))) return true;
  return specificCount > 0 && known.length * 2 >= all.length && (known.length > 1 || names.has('subjects'));
}

/** Returns whether all names are fields or misspellings of them, and one of those fields is specific to configurations. */
function hasOnlyIntendedFields(names: readonly string[]): boolean {
  const isKnown = (name: string) => Object.hasOwn(allFields, name);
  if (!names.every((name) => isKnown(name) || streamFields.includes(name) || findIntendedName(name, allFields)))
    return false;
  return names.some(
    (name) => !streamFields.includes(name) && !commonFields.has(findIntendedName(name, allFields) ?? name),
  );
}
