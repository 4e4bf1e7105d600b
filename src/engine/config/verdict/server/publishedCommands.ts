import type { JsonObject, JsonValue } from '../../../model';
import { object, objects, text, texts } from './normalForm';
import { feedsOf } from '../../names/feeds';
import { subjectsOverlap } from '../../names/subjects';
import { foldName } from '../../../util/json/repeatedName';

/** Subjects on which servers take a message as a request, an acknowledgement or a part of a transfer. */
const commandSubjects = ['$JS.API.>', '$JS.*.API.>', '$JS.ACK.>', '$JS.FC.>', '$JS.SNAPSHOT.>'];

/** A field by which the server itself would send commands, with the rights of the account. */
export interface PublishedCommand {
  /** As `republish.dest`. */
  field: string;
  /** With wildcards for what the messages decide. */
  subject: string;
  /** The subject does not say so itself: it hangs on the messages whether they are commands. */
  byMessages: boolean;
}

/**
 * Where a stream's configuration would have the server send commands: an empty message that is republished to
 * `$JS.API.STREAM.DELETE.ORDERS` deletes ORDERS.
 *
 * @param apiPrefix of the context, which may lead to another account
 */
export function commandOfStream(config: JsonObject, apiPrefix: string): PublishedCommand | undefined {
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
  ].map(([field, destination]) => ({ field, subject: pattern(destination), byMessages: false }));
  const certain = plain.find(({ subject }) => !/^[*>]/.test(subject) && isCommand(subject, apiPrefix));
  if (certain !== undefined || republish === undefined) return certain;
  // Without a destination, and with ">", each message keeps its subject.
  const subject = pattern(text(republish, 'dest')) || '>';
  const own = feeds.length === 0 && transform === undefined ? texts(stream, 'subjects') : ['>'];
  const possible = subject === '>' ? own : [subject];
  return possible.some((each) => isCommand(each, apiPrefix))
    ? { field: 'republish.dest', subject, byMessages: true }
    : undefined;
}

/** The same of a push consumer, whose every message would be a command. */
export function commandOfConsumer(config: JsonObject, apiPrefix: string): PublishedCommand | undefined {
  const subject = text(withFoldedKeys(config), 'deliver_subject');
  return isCommand(subject, apiPrefix) ? { field: 'deliver_subject', subject, byMessages: false } : undefined;
}

/** Where a stream's republish sends messages, with wildcards for what these decide. */
export function republishedTo(config: JsonObject): string | undefined {
  const republish = object(withFoldedKeys(config), 'republish');
  return republish === undefined ? undefined : pattern(text(republish, 'dest')) || '>';
}

function isCommand(subject: string, apiPrefix: string): boolean {
  return subject !== '' && [...commandSubjects, `${apiPrefix}.>`].some((each) => subjectsOverlap(subject, each));
}

/** `{{wildcard(1)}}` and `$1` stand for any token; of another function several may come. */
function pattern(destination: string): string {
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
