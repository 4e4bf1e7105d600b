import type { JsonObject, StreamConfig } from '../../model';
import { isObject } from '../../util/isObject';
import { mirrorAndSourcesOf } from './origins';
import { subjectsOverlap } from './subjects';

/** Returns the filters that match every subject under which a follower can store the matching messages of one of its origins. */
export function listFollowerFilters(follower: StreamConfig, origin: string, filter: string): string[] {
  const apply = (each: string, transforms: unknown) => {
    const all = [transforms].flat().filter(isObject);
    return [each, ...all.flatMap((transform) => transformFilter(each, transform) ?? [])];
  };
  return mirrorAndSourcesOf(follower)
    .filter(({ name }) => name === origin)
    .flatMap((source) => apply(filter, source['subject_transforms']))
    .flatMap((each) => apply(each, follower['subject_transform']));
}

/** Returns a filter for the results of a transform, or undefined if that changes no matching subject. */
function transformFilter(filter: string, { src, dest }: JsonObject): string | undefined {
  const source = typeof src === 'string' && src !== '' ? src : '>';
  if (typeof dest !== 'string' || dest === '' || !subjectsOverlap(filter, source)) return undefined;
  const own = filter.split('.');
  const pattern = source.split('.');
  const captured = pattern.flatMap((token, index) =>
    token !== '*' ? [] : own[index] === undefined || own[index] === '>' ? '*' : own[index],
  );
  const rest = own.slice(pattern.length - 1).join('.') || '>';
  const tokens = dest.split('.').map((token) => {
    const [, position] = /^(?:\$|\{\{\s*wildcard\s*\(\s*)(\d+)(?:\s*\)\s*\}\})?$/i.exec(token) ?? [];
    if (position !== undefined) return captured[Number(position) - 1] ?? '*';
    if (!token.startsWith('{{')) return token === '>' ? rest : token;
    // The other functions can produce several tokens.
    return /^\{\{\s*(partition|random|left|right)\s*\(/i.test(token) ? '*' : '>';
  });
  const end = tokens.indexOf('>');
  return (end < 0 ? tokens : tokens.slice(0, end + 1)).join('.');
}
