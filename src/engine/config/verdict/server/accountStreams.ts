import type { JsonObject, StreamConfig } from '../../../model';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';
import { effectiveSubjects, type SubjectConfig } from '../../names/subjects';
import { integerField, objectField, objectArrayField, stringField, stringArrayField } from './normalForm';

/** A node in a trie of subject tokens. `taken` maps each stream whose subject ends at this node to that subject. */
interface SubjectTrieNode {
  children: Map<string, SubjectTrieNode>;
  taken: Map<string, string>;
}

/** A subject of one stream and an overlapping subject of another stream. */
interface SubjectOverlap {
  subject: string;
  taken: string;
  stream: string;
}

/** The account resources that a stream reserves: `max_bytes` for each replica. */
interface Reservation {
  inMemory: boolean;
  replicas: bigint;
  /** The stream's `max_bytes`, or 0 if it has no limit. */
  bytes: bigint;
}

/** The combined reservation of several streams. */
export interface CombinedReservation extends Reservation {
  /** Number of streams in the combined reservation, or -1 for an entry that subtracts one stream from the total. */
  streams: number;
}

export function reservationOf(stream: JsonObject): Reservation {
  const bytes = integerField(stream, 'max_bytes');
  return {
    inMemory: stringField(stream, 'storage') === 'memory',
    replicas: integerField(stream, 'num_replicas') || 1n,
    bytes: bytes > 0n ? bytes : 0n,
  };
}

/** Extracts the fields that determine a stream's subjects, ignoring values of the wrong type. */
export function subjectConfigOf(config: JsonObject): SubjectConfig {
  const mirror = objectField(config, 'mirror');
  const own = {
    name: stringField(config, 'name'),
    subjects: stringArrayField(config, 'subjects'),
    sources: objectArrayField(config, 'sources'),
  };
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
  private readonly reserved = new Map<string, CombinedReservation>();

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
      this.adjustReservation(before, -1);
      for (const subject of effectiveSubjects(before)) removeSubject(this.root, tokensOf(subject), name);
    }
    this.adjustReservation(config, 1);
    this.byName.set(name, config);
    for (const subject of effectiveSubjects(config)) addSubject(this.root, subject, name);
  }

  /** Returns the reservations of all streams except the named one. */
  reservedWithout(name: string): CombinedReservation[] {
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
      const found = searchTrie(this.root, tokensOf(subject), isCandidate);
      if (found !== undefined) return { subject, ...found };
    }
    return undefined;
  }

  /**
   * Returns the names of all other streams whose subjects overlap this stream's. `config` can be unvalidated user
   * input.
   */
  findOverlappingStreams(config: JsonObject): string[] {
    const found = new Set<string>();
    this.overlapWith(subjectConfigOf(config), ({ name }) => {
      found.add(name);
      return false;
    });
    return [...found];
  }

  /** Returns a configuration without the subjects that overlap those of another stream. */
  omitTakenSubjects(config: StreamConfig): StreamConfig {
    const { name, subjects } = config;
    const isFree = (subject: string) => this.overlapWith({ name, subjects: [subject] }) === undefined;
    return subjects === undefined ? config : { ...config, subjects: subjects.filter(isFree) };
  }

  private adjustReservation(config: StreamConfig, sign: 1 | -1): void {
    const { bytes, ...kind } = reservationOf(config);
    const key = `${kind.inMemory} ${kind.replicas}`;
    const before = this.reserved.get(key) ?? { bytes: 0n, streams: 0 };
    this.reserved.set(key, { ...kind, bytes: before.bytes + BigInt(sign) * bytes, streams: before.streams + sign });
  }
}

function newNode(): SubjectTrieNode {
  return { children: new Map(), taken: new Map() };
}

/** Splits a subject into tokens, ignoring any after `>`. */
function tokensOf(subject: string): string[] {
  const tokens = subject.split('.');
  const end = tokens.indexOf('>');
  return end < 0 ? tokens : tokens.slice(0, end + 1);
}

function addSubject(root: SubjectTrieNode, subject: string, stream: string): void {
  let node = root;
  for (const token of tokensOf(subject)) {
    const next = node.children.get(token) ?? newNode();
    node.children.set(token, next);
    node = next;
  }
  node.taken.set(stream, subject);
}

function removeSubject(node: SubjectTrieNode, [token, ...rest]: string[], stream: string): void {
  if (token === undefined) {
    node.taken.delete(stream);
    return;
  }
  const next = node.children.get(token);
  if (next === undefined) return;
  removeSubject(next, rest, stream);
  if (next.taken.size + next.children.size === 0) node.children.delete(token);
}

type OverlapMatch = Omit<SubjectOverlap, 'subject'>;
type StreamFilter = (stream: string) => boolean;

/** Searches all subjects under a node for an overlap, using the same rule as `subjectsOverlap`. */
function searchTrie(
  node: SubjectTrieNode,
  tokens: readonly string[],
  isCandidate: StreamFilter,
  index = 0,
): OverlapMatch | undefined {
  const token = tokens[index];
  if (token === undefined) return findMatchAtNode(node, isCandidate);
  if (token === '>') return findFirstMatch(node.children.values(), (next) => findMatchInSubtree(next, isCandidate));
  const rest = node.children.get('>');
  const found = rest && findMatchAtNode(rest, isCandidate);
  if (found !== undefined) return found;
  const next = token === '*' ? [...node.children.values()] : [node.children.get(token), node.children.get('*')];
  return findFirstMatch(next, (each) =>
    each === undefined ? undefined : searchTrie(each, tokens, isCandidate, index + 1),
  );
}

function findMatchInSubtree(node: SubjectTrieNode, isCandidate: StreamFilter): OverlapMatch | undefined {
  return (
    findMatchAtNode(node, isCandidate) ??
    findFirstMatch(node.children.values(), (next) => findMatchInSubtree(next, isCandidate))
  );
}

function findMatchAtNode({ taken }: SubjectTrieNode, isCandidate: StreamFilter): OverlapMatch | undefined {
  return findFirstMatch(taken, ([stream, subject]) => (isCandidate(stream) ? { stream, taken: subject } : undefined));
}

function findFirstMatch<T>(all: Iterable<T>, find: (each: T) => OverlapMatch | undefined): OverlapMatch | undefined {
  for (const each of all) {
    const found = find(each);
    if (found !== undefined) return found;
  }
  return undefined;
}
