import { createHash } from 'node:crypto';
import { joinPath } from '../../storage/address';
import { foldCase } from '../../util/text/foldCase';

/**
 * Maximum UTF-8 length of the stream or consumer part of a file name. The longest name,
 * `stream_<stream>_consumer_<consumer>.json`, is then 254 bytes, within the 255 that every file system allows.
 */
const maxPartBytes = 116;

/**
 * Separator before a hash. It is escaped in names, so a hashed name cannot collide with an unhashed name or with a
 * Windows short name such as `LONGNA~1`.
 */
const hashSeparator = '~';

/**
 * Characters that must be escaped: those that a file system or Git rejects, invisible ones, and our markers `%` and
 * `~`.
 */
const unsafeCharacterPattern = /[<>:"/\\|?*%~\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/u;

/** Fast path for names with only safe characters. Windows device names also match and need their own check. */
const plainNamePattern = /^[\w$-]+$/;

/** Windows device names, which are invalid as file names with or without an extension. */
const windowsDevicePattern = /^(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[0-9\u00b9\u00b2\u00b3])\s*(\.|$)/i;

/**
 * Assigns each stream its component ("part") of file and folder names: the stream's name, escaped if necessary (`a:b`
 * becomes `a%3Ab`). A short hash is appended (`ORDERS~1f2e3d4c`) if the part is too long, and to all parts that collide
 * on a file system that ignores case or Unicode normalization. The same set of streams always gets the same parts.
 */
export function assignStreamFileNameParts(streams: Iterable<string>): Map<string, string> {
  return assignFileNameParts(streams, escapeStreamName);
}

/** Assigns each consumer of one stream a part for file names, by the rules of {@link assignStreamFileNameParts}. */
export function assignConsumerFileNameParts(consumers: Iterable<string>): Map<string, string> {
  return assignFileNameParts(consumers, escapeName);
}

/** Returns whether a file name is that of a stream's configuration, as written by this or another tool. */
export function isStreamFileName(file: string, stream: string): boolean {
  const part = file.slice('stream_'.length, -'.json'.length);
  return streamFileName(part) === file && matchesName(part, stream, escapeStreamName);
}

/** Returns the parts that can represent a stream in a file name: escaped, hashed, or verbatim as other tools write it. */
export function listStreamFileNameParts(stream: string): string[] {
  return [stream, escapeStreamName(stream), hashedStreamPartOf(stream)];
}

/** Returns whether `part`, the text after `_consumer_` in a file name, represents the name `consumer`. */
export function isConsumerPart(part: string, consumer: string): boolean {
  return matchesName(part, consumer, escapeName);
}

/**
 * Returns whether the file name component `part` represents `name` in any form: escaped, hashed, or verbatim as other
 * tools write it.
 */
function matchesName(part: string, name: string, escape: (name: string) => string): boolean {
  if (part === name) return true;
  const escaped = escape(name);
  // Hash only if the part contains a hash, because hashing is the most expensive step.
  return (
    part === escaped ||
    (part.includes(hashSeparator) && [8, 64].some((digits) => part === appendHash(name, escaped, digits)))
  );
}

/**
 * Returns the folder name for a context's backups. Two contexts may share a folder, because each set records its
 * context.
 */
export function contextFolderName(context: string): string {
  const escaped = escapeName(context);
  return Buffer.byteLength(escaped) <= maxPartBytes ? escaped : appendHash(context, escaped, 8);
}

/** Returns the path or address of a context's folder in a location. */
export function contextFolderIn(location: string, context: string): string {
  return joinPath(location, contextFolderName(context));
}

/** Returns whether a name is valid on every file system without escaping and has no invisible characters. */
export function isPlainName(name: string): boolean {
  return escapeName(name) === name && Buffer.byteLength(name) <= maxPartBytes;
}

/** Returns the name of a stream's configuration file, given the stream's escaped file name component. */
export function streamFileName(stream: string): string {
  return `stream_${stream}.json`;
}

/** Returns the part that a stream gets if its plain part collides with another. */
export function hashedStreamPartOf(stream: string): string {
  return appendHash(stream, escapeStreamName(stream), 8);
}

/** Returns the part that a consumer gets if its plain part collides with another. */
export function hashedConsumerPartOf(consumer: string): string {
  return appendHash(consumer, escapeName(consumer), 8);
}

/** Returns the file name of a standalone archive, ignoring collisions with other streams. */
export function archiveFileName(stream: string): string {
  return `stream_${assignedPartOf(assignStreamFileNameParts([stream]), stream)}.tgz`;
}

/**
 * Returns the name of a consumer's configuration file, given the escaped file name components of the stream and the
 * consumer.
 */
export function consumerFileName(stream: string, consumer: string): string {
  return `stream_${stream}_consumer_${consumer}.json`;
}

/**
 * Splits a configuration file name into its stream and consumer parts. Returns undefined for any other name. Stream
 * names are escaped, so the first `_consumer_` in a name such as `stream_ORDERS_consumer_NEW.json` is always the
 * separator.
 */
export function parseConfigurationFileName(file: string): { stream: string; consumer?: string } | undefined {
  const [, stream, consumer] = /^stream_(.*?)(?:_consumer_(.*))?\.json$/.exec(file) ?? [];
  if (stream === undefined) return undefined;
  return { stream, ...(consumer === undefined ? {} : { consumer }) };
}

/** Returns the stream name that was escaped to `part`. Undefined if the part ends in a hash or is not a valid escape. */
export function unescapeStreamName(part: string): string | undefined {
  return unescapeName(part, escapeStreamName);
}

/** Returns the consumer or context name that was escaped to `part`. Undefined if the part ends in a hash or is not a valid escape. */
export function unescapeName(part: string, escape = escapeName): string | undefined {
  try {
    const name = decodeURIComponent(part);
    return escape(name) === part ? name : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the file name of a configuration, ignoring collisions with other streams and consumers. */
export function configurationFileName(stream: string, consumer?: string): string {
  const part = assignedPartOf(assignStreamFileNameParts([stream]), stream);
  if (consumer === undefined) return streamFileName(part);
  return consumerFileName(part, assignedPartOf(assignConsumerFileNameParts([consumer]), consumer));
}

function assignedPartOf(names: Map<string, string>, name: string): string {
  return names.get(name) ?? name;
}

function assignFileNameParts(names: Iterable<string>, escape: (name: string) => string): Map<string, string> {
  const escaped = [...new Set(names)].sort().map((name) => ({ name, part: escape(name) }));
  const collidingParts = findCollidingParts(escaped.map(({ part }) => part));
  if (collidingParts.size === 0 && escaped.every(({ part }) => Buffer.byteLength(part) <= maxPartBytes)) {
    return new Map(escaped.map(({ name, part }) => [name, part]));
  }
  const shortHashedParts = escaped.map(({ name, part }) => {
    const fits = Buffer.byteLength(part) <= maxPartBytes && !collidingParts.has(foldCase(part));
    return { name, escaped: part, part: fits ? part : appendHash(name, part, 8) };
  });
  // Use the full hash for parts whose short hashes collide.
  const stillCollidingParts = findCollidingParts(shortHashedParts.map(({ part }) => part));
  return new Map(
    shortHashedParts.map(({ name, escaped, part }) => [
      name,
      stillCollidingParts.has(foldCase(part)) ? appendHash(name, escaped, 64) : part,
    ]),
  );
}

/** Returns the case-folded forms that more than one part shares. */
function findCollidingParts(parts: string[]): Set<string> {
  const seen = new Set<string>();
  const duplicates = new Set<string>();
  for (const form of parts.map(foldCase)) {
    if (seen.has(form)) duplicates.add(form);
    seen.add(form);
  }
  return duplicates;
}

/**
 * Escapes a stream name. `stream_A_consumer_B.json` could mean stream `A_consumer_B` or consumer B of stream A, so the
 * first underscore of `_consumer_` is escaped, even if the separator itself would complete the match. The first
 * `_consumer_` in a file name is then always the separator.
 */
function escapeStreamName(name: string): string {
  return escapeName(name).replace(/_(?=consumer(_|$))/gi, '%5F');
}

function escapeName(name: string): string {
  // No other name escapes to a single percent sign.
  if (name === '') return '%';
  const isReserved = windowsDevicePattern.test(name);
  if (!isReserved && plainNamePattern.test(name)) return name;
  const characters = Array.from(name);
  const last = characters.length - 1;
  return characters
    .map((character, index) => {
      const isUnsafeAtEdge = (index === 0 && /[. ]/.test(character)) || (index === last && /[. ]/.test(character));
      return unsafeCharacterPattern.test(character) || isUnsafeAtEdge || (isReserved && index === 0)
        ? percentEncode(character)
        : character;
    })
    .join('');
}

function percentEncode(character: string): string {
  const unit = character.charCodeAt(0);
  // A lone surrogate has no UTF-8 encoding.
  if (character.length === 1 && unit >= 0xd800 && unit <= 0xdfff) return `%u${unit.toString(16).toUpperCase()}`;
  return Array.from(Buffer.from(character), (byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join('');
}

/** Truncates the part to fit and appends `digits` hex digits of the original name's SHA-256. */
function appendHash(name: string, part: string, digits: number): string {
  // Hash the UTF-16 form, because UTF-8 encodes all lone surrogates identically.
  const hash = createHash('sha256').update(Buffer.from(name, 'utf16le')).digest('hex').slice(0, digits);
  const maxPrefixBytes = maxPartBytes - hashSeparator.length - digits;
  let prefix = '';
  // Never truncate in the middle of an escape sequence.
  for (const [token] of part.matchAll(/%u[0-9A-F]{4}|(?:%[0-9A-F]{2})+|./gsu)) {
    if (Buffer.byteLength(prefix + token) > maxPrefixBytes) break;
    prefix += token;
  }
  return `${prefix}${hashSeparator}${hash}`;
}
