import type { JsonObject, StreamConfig } from '../../../model';
import { EventLoopYielder } from '../../../util/eventLoopYielder';
import { integer, object, objects, text, texts } from './normalForm';
import { effectiveSubjects, type SubjectConfig } from '../../names/subjects';

/** A node in a trie of subject tokens. `taken` maps each stream whose subject ends at this node to that subject. */
interface Node {
  children: Map<string, Node>;
  taken: Map<string, string>;
}

/** A subject of one stream and an overlapping subject of another stream. */
export interface SubjectOverlap {
  subject: string;
  taken: string;
  stream: string;
}

/** The account resources that a stream reserves: `max_bytes` for each replica. */
export interface Reservation {
  inMemory: boolean;
  replicas: bigint;
  /** The stream's `max_bytes`, or 0 if it has no limit. */
  bytes: bigint;
}

/** The combined reservation of several streams. */
export interface Reservations extends Reservation {
  /** Number of streams. An entry with -1 subtracts one stream. */
  streams: number;
}

export function reservationOf(stream: JsonObject): Reservation {
  const bytes = integer(stream, 'max_bytes');
  return {
    inMemory: text(stream, 'storage') === 'memory',
    replicas: integer(stream, 'num_replicas') || 1n,
    bytes: bytes > 0n ? bytes : 0n,
  };
}

/** Extracts the fields that determine a stream's subjects, ignoring values of the wrong type. */
export function subjectConfigOf(config: JsonObject): SubjectConfig {
  const mirror = object(config, 'mirror');
  const own = { name: text(config, 'name'), subjects: texts(config, 'subjects'), sources: objects(config, 'sources') };
  return { ...own, ...(mirror === undefined ? {} : { mirror }) };
}

/**
 * An index of an account's streams by name and by subject. It avoids linear scans, because a plan can run a lookup for
 * each of thousands of streams.
 */
export class AccountStreams {
  private readonly byName = new Map<string, StreamConfig>();
  private readonly root = newNode();
  /** Reservations grouped by storage type and replica count. */
  private readonly reserved = new Map<string, Reservations>();

  constructor(streams: Iterable<StreamConfig> = []) {
    for (const config of streams) this.set(config);
  }

  /** Builds an index of thousands of streams, yielding to the event loop periodically. */
  static async fromStreams(streams: Iterable<StreamConfig>): Promise<AccountStreams> {
    const yielder = new EventLoopYielder();
    const all = new AccountStreams();
    for (const config of streams) {
      await yielder.yieldIfDue();
      all.set(config);
    }
    return all;
  }

  get size(): number {
    return this.byName.size;
  }

  find(name: string): StreamConfig | undefined {
    return this.byName.get(name);
  }

  /** Adds a stream, replacing any stream with the same name. */
  set(config: StreamConfig): void {
    const { name } = config;
    const before = this.byName.get(name);
    if (before !== undefined) {
      this.reserve(before, -1);
      for (const subject of effectiveSubjects(before)) remove(this.root, tokensOf(subject), name);
    }
    this.reserve(config, 1);
    this.byName.set(name, config);
    for (const subject of effectiveSubjects(config)) add(this.root, subject, name);
  }

  /** Returns the reservations of all streams except the named one. */
  reservedWithout(name: string): Reservations[] {
    const own = this.byName.get(name);
    const all = [...this.reserved.values()];
    if (own === undefined) return all;
    const { inMemory, replicas, bytes } = reservationOf(own);
    return [...all, { inMemory, replicas, bytes: -bytes, streams: -1 }];
  }

  /**
   * Finds a subject of another stream that overlaps this stream's subjects. The server rejects such a stream (10065).
   *
   * @param filter Selects which other streams to consider.
   */
  overlapWith(
    config: SubjectConfig,
    filter: (stream: StreamConfig) => boolean = () => true,
  ): SubjectOverlap | undefined {
    const isCandidate = (name: string) => {
      const other = name === config.name ? undefined : this.byName.get(name);
      return other !== undefined && filter(other);
    };
    for (const subject of effectiveSubjects(config)) {
      const found = search(this.root, tokensOf(subject), isCandidate);
      if (found !== undefined) return { subject, ...found };
    }
    return undefined;
  }

  /**
   * Returns the names of all other streams whose subjects overlap this stream's. `config` can be unvalidated user
   * input.
   */
  overlapping(config: JsonObject): string[] {
    const found = new Set<string>();
    this.overlapWith(subjectConfigOf(config), ({ name }) => {
      found.add(name);
      return false;
    });
    return [...found];
  }

  private reserve(config: StreamConfig, times: 1 | -1): void {
    const { bytes, ...kind } = reservationOf(config);
    const key = `${kind.inMemory} ${kind.replicas}`;
    const before = this.reserved.get(key) ?? { bytes: 0n, streams: 0 };
    this.reserved.set(key, { ...kind, bytes: before.bytes + BigInt(times) * bytes, streams: before.streams + times });
  }
}

function newNode(): Node {
  return { children: new Map(), taken: new Map() };
}

/** Splits a subject into tokens, ignoring any after `>`. */
function tokensOf(subject: string): string[] {
  const tokens = subject.split('.');
  const end = tokens.indexOf('>');
  return end < 0 ? tokens : tokens.slice(0, end + 1);
}

function add(root: Node, subject: string, stream: string): void {
  let node = root;
  for (const token of tokensOf(subject)) {
    const next = node.children.get(token) ?? newNode();
    node.children.set(token, next);
    node = next;
  }
  node.taken.set(stream, subject);
}

function remove(node: Node, [token, ...rest]: string[], stream: string): void {
  if (token === undefined) {
    node.taken.delete(stream);
    return;
  }
  const next = node.children.get(token);
  if (next === undefined) return;
  remove(next, rest, stream);
  if (next.taken.size + next.children.size === 0) node.children.delete(token);
}

type Found = Omit<SubjectOverlap, 'subject'>;
type StreamFilter = (stream: string) => boolean;

/** Searches all subjects under a node for an overlap, using the same rule as `subjectsOverlap`. */
function search(node: Node, tokens: readonly string[], isCandidate: StreamFilter, index = 0): Found | undefined {
  const token = tokens[index];
  if (token === undefined) return takenAt(node, isCandidate);
  if (token === '>') return firstOf(node.children.values(), (next) => anyAt(next, isCandidate));
  const rest = node.children.get('>');
  const found = rest && takenAt(rest, isCandidate);
  if (found !== undefined) return found;
  const next = token === '*' ? [...node.children.values()] : [node.children.get(token), node.children.get('*')];
  return firstOf(next, (each) => (each === undefined ? undefined : search(each, tokens, isCandidate, index + 1)));
}

function anyAt(node: Node, isCandidate: StreamFilter): Found | undefined {
  return takenAt(node, isCandidate) ?? firstOf(node.children.values(), (next) => anyAt(next, isCandidate));
}

function takenAt({ taken }: Node, isCandidate: StreamFilter): Found | undefined {
  return firstOf(taken, ([stream, subject]) => (isCandidate(stream) ? { stream, taken: subject } : undefined));
}

function firstOf<T>(all: Iterable<T>, find: (each: T) => Found | undefined): Found | undefined {
  for (const each of all) {
    const found = find(each);
    if (found !== undefined) return found;
  }
  return undefined;
}
