import type { JsonObject, JsonValue } from '../../../model';
import { object, objects, text, texts } from './normalForm';
import { feedsOf } from '../../names/feeds';
import { subjectsOverlap } from '../../names/subjects';
import { foldName } from '../../../util/json/repeatedName';

/** Subjects on which the server treats a message as a request, an acknowledgment or part of a transfer. */
const commandSubjects = ['$JS.API.>', '$JS.*.API.>', '$JS.ACK.>', '$JS.FC.>', '$JS.SNAPSHOT.>'];

/** A field that would make the server itself publish commands, with the account's permissions. */
export interface PublishedCommand {
  /** Path of the field, such as `republish.dest`. */
  field: string;
  /** Destination subject, with wildcards for the tokens that depend on the message. */
  subject: string;
  /**
   * Whether commands are published only if the messages have certain subjects, rather than because of the destination
   * alone.
   */
  byMessages: boolean;
}

/**
 * Finds a field in a stream's configuration that would make the server publish commands. For example, an empty message
 * republished to `$JS.API.STREAM.DELETE.ORDERS` deletes ORDERS.
 *
 * @param apiPrefix The context's API prefix, which can point to another account.
 */
export function findStreamCommand(config: JsonObject, apiPrefix: string): PublishedCommand | undefined {
  const stream = withFoldedKeys(config);
  const feeds = feedsOf(stream);
  const transform = object(stream, 'subject_transform');
  const republish = object(stream, 'republish');
  const plain = [
    ['subject_transform.dest', text(transform ?? {}, 'dest')] as const,
    ...feeds.flatMap((feed) => [
      ...objects(feed, 'subject_transforms').map((each) => ['subject_transforms.dest', text(each, 'dest')] as const),
      ...['api', 'deliver'].map((field) => [`external.${field}`, text(object(feed, 'external') ?? {}, field)] as const),
    ]),
    ['republish.dest', text(republish ?? {}, 'dest')] as const,
  ].map(([field, destination]) => ({ field, subject: toSubjectPattern(destination), byMessages: false }));
  const certain = plain.find(({ subject }) => !/^[*>]/.test(subject) && isCommand(subject, apiPrefix));
  if (certain !== undefined || republish === undefined) return certain;
  // If the destination is empty or ">", each message keeps its subject.
  const subject = toSubjectPattern(text(republish, 'dest')) || '>';
  const own = feeds.length === 0 && transform === undefined ? texts(stream, 'subjects') : ['>'];
  const possible = subject === '>' ? own : [subject];
  return possible.some((each) => isCommand(each, apiPrefix))
    ? { field: 'republish.dest', subject, byMessages: true }
    : undefined;
}

/** Detects a push consumer whose deliver subject would turn every message into a command. */
export function findConsumerCommand(config: JsonObject, apiPrefix: string): PublishedCommand | undefined {
  const subject = text(withFoldedKeys(config), 'deliver_subject');
  return isCommand(subject, apiPrefix) ? { field: 'deliver_subject', subject, byMessages: false } : undefined;
}

/** Returns the subject that a stream republishes to, with wildcards for the tokens that depend on the message. */
export function republishedTo(config: JsonObject): string | undefined {
  const republish = object(withFoldedKeys(config), 'republish');
  return republish === undefined ? undefined : toSubjectPattern(text(republish, 'dest')) || '>';
}

function isCommand(subject: string, apiPrefix: string): boolean {
  return subject !== '' && [...commandSubjects, `${apiPrefix}.>`].some((each) => subjectsOverlap(subject, each));
}

/**
 * Converts a mapping destination to a subject pattern. `{{wildcard(1)}}` and `$1` produce one token. Other functions
 * can produce several.
 */
function toSubjectPattern(destination: string): string {
  const tokens = destination
    .split('.')
    .map((token) => (/^\$\d+$|^\{\{\s*wildcard\(/i.test(token) ? '*' : token.includes('{{') ? '>' : token));
  const end = tokens.indexOf('>');
  return (end < 0 ? tokens : tokens.slice(0, end + 1)).join('.');
}

function withFoldedKeys(config: JsonObject): JsonObject {
  const folded = (value: JsonValue | undefined): JsonValue | undefined => {
    if (Array.isArray(value)) return value.map((each) => folded(each) ?? null);
    return typeof value === 'object' && value !== null ? withFoldedKeys(value) : value;
  };
  return Object.fromEntries(Object.entries(config).map(([key, value]) => [foldName(key), folded(value)]));
}
