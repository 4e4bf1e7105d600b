import { closeList, closeObject, comma, isEscapedAt, openList, openObject, quote } from './jsonCharacters';

const slash = 0x2f;
const star = 0x2a;

/** Properties whose values are maps with user-defined keys. Those keys are case-sensitive, also on the server. */
const caseSensitiveMaps: ReadonlySet<string> = new Set(['metadata', 'subjects']);

/**
 * Normalizes a JSON property name the way nats-server compares it. Go ignores case, and treats `ſ` as s and the Kelvin
 * sign as k, but does not treat `ı` or `İ` as i. The names of API fields are already in this form.
 */
export function foldName(name: string): string {
  const lower = name.toLowerCase();
  return lower.includes('ſ') ? lower.replaceAll('ſ', 's') : lower;
}

/**
 * Error for a duplicate property name. Duplicates are unsafe because this code and a server might use different values.
 */
export class RepeatedNameError extends SyntaxError {
  /** Phrase that completes "has …", such as `a duplicate property "max_msgs"`. */
  readonly what: string;
  /** One-based line number. */
  readonly line: number;

  /** @param offset Offset of the second occurrence from the start of the text, in UTF-16 code units. */
  constructor(
    text: string,
    readonly offset: number,
    readonly names: readonly [earlier: string, later: string],
  ) {
    const [earlier, later] = names.map((name) => JSON.stringify(name.length > 100 ? `${name.slice(0, 100)}…` : name));
    const what =
      earlier === later
        ? `a duplicate property ${later}`
        : `both ${earlier} and ${later}, which a server treats as the same property`;
    const line = text.slice(0, offset).split('\n').length;
    super(`line ${line} has ${what}`);
    this.what = what;
    this.line = line;
  }
}

interface OpenObject {
  /** Names seen so far, keyed by the form that a server compares. */
  names: Map<string, string>;
  isCaseSensitive: boolean;
}

/**
 * Detects duplicate property names, which JSON parsers silently accept. The text must be valid JSON, optionally with
 * comments and trailing commas.
 */
export class RepeatedNameCheck {
  /** Stack of open containers, innermost last. An undefined entry represents an array. */
  private readonly openContainers: (OpenObject | undefined)[] = [];
  /** Pool of closed objects for reuse, because a manifest contains a very large number of objects. */
  private readonly objectPool: OpenObject[] = [];
  private position = 0;
  private expectsName = false;

  /**
   * @param caseSensitiveKeys Property names that are distinct from a name that differs only in case.
   * @param member Folded name of the property whose value comes next. Initially, the property whose value is `text`.
   */
  constructor(
    private readonly text: string,
    private readonly caseSensitiveKeys: readonly string[] = [],
    private member = '',
  ) {}

  /**
   * Scans the text for duplicate property names.
   *
   * @throws RepeatedNameError for the first duplicate.
   */
  run(): void {
    const { text } = this;
    for (; this.position < text.length; this.position++) {
      switch (text.charCodeAt(this.position)) {
        case quote:
          this.readString();
          break;
        case slash:
          this.position = endOfComment(text, this.position);
          break;
        case openObject:
          this.openContainers.push(this.newObject());
          this.expectsName = true;
          break;
        case openList:
          this.openContainers.push(undefined);
          this.member = '';
          this.expectsName = false;
          break;
        case closeObject:
        case closeList: {
          const object = this.openContainers.pop();
          if (object !== undefined) this.objectPool.push(object);
          break;
        }
        case comma:
          this.expectsName = this.openContainers.at(-1) !== undefined;
          break;
      }
    }
  }

  private newObject(): OpenObject {
    const object = this.objectPool.pop() ?? { names: new Map<string, string>(), isCaseSensitive: false };
    object.names.clear();
    object.isCaseSensitive = caseSensitiveMaps.has(this.member);
    return object;
  }

  private readString(): void {
    const start = this.position;
    this.position = endOfString(this.text, start);
    const object = this.expectsName ? this.openContainers.at(-1) : undefined;
    this.expectsName = false;
    if (object === undefined) return;
    const rawName = this.text.slice(start + 1, this.position);
    const name = rawName.includes('\\') ? String(JSON.parse(`"${rawName}"`)) : rawName;
    this.member = foldName(name);
    const key = object.isCaseSensitive || this.caseSensitiveKeys.includes(name) ? name : this.member;
    const earlier = object.names.get(key);
    if (earlier !== undefined) throw new RepeatedNameError(this.text, start, [earlier, name]);
    object.names.set(key, name);
  }
}

/** Returns the offset of the closing quote of the string at `start`. */
function endOfString(text: string, start: number): number {
  for (let at = start + 1; ; at++) {
    at = text.indexOf('"', at);
    if (at < 0) return text.length;
    if (!isEscapedAt(text, start, at)) return at;
  }
}

function endOfComment(text: string, start: number): number {
  const isBlock = text.charCodeAt(start + 1) === star;
  const end = text.indexOf(isBlock ? '*/' : '\n', start + 2);
  if (end < 0) return text.length;
  return isBlock ? end + 1 : end;
}
