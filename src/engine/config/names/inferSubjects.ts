import { EventLoopYielder, groupYielding, mapYielding } from '../../util/async/eventLoopYielder';

/**
 * Infers a stream's subjects from the subjects of its messages, using the widest wildcards that do not overlap other
 * streams. For example, `orders.new.1` gives `orders.>`, but the result is `shop.orders.>` if another stream listens on
 * `shop.returns`. Yields to the event loop periodically, because there can be 100,000 messages.
 *
 * @param overlapsOtherStream Returns whether a subject overlaps the subjects of another stream.
 */
export async function inferSubjects(
  messageSubjects: Iterable<string>,
  overlapsOtherStream: (subject: string) => boolean,
): Promise<string[]> {
  const all = await mapYielding(new Set(messageSubjects), (subject) => subject.split('.'));
  return (await findWidestPatterns(all, 1, overlapsOtherStream)).sort();
}

/**
 * Groups tokenized subjects by prefix and returns the widest patterns that cover them without overlapping another
 * stream.
 *
 * @param depth Number of tokens before the wildcard. All subjects share the first `depth - 1` tokens.
 */
async function findWidestPatterns(
  subjects: readonly (readonly string[])[],
  depth: number,
  overlapsOtherStream: (subject: string) => boolean,
): Promise<string[]> {
  const yielder = new EventLoopYielder();
  const groups = await groupYielding(subjects, (tokens) => tokens.slice(0, depth).join('.'));
  const found: string[] = [];
  for (const [prefix, group] of groups) {
    await yielder.yieldIfDue();
    const longerSubjects = group.filter((tokens) => tokens.length > depth);
    if (longerSubjects.length < group.length) found.push(prefix);
    if (longerSubjects.length === 0) continue;
    const all = `${prefix}.>`;
    // System subjects start with a type token, as in `$KV.bucket.key`, so never use a wildcard directly after it.
    const canUseWildcard = !(depth === 1 && prefix.startsWith('$')) && !overlapsOtherStream(all);
    if (canUseWildcard) found.push(all);
    else
      for (const subject of await findWidestPatterns(longerSubjects, depth + 1, overlapsOtherStream))
        found.push(subject);
  }
  return found;
}
