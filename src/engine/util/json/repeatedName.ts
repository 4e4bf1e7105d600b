const [quote, slash, star, comma, backslash] = [0x22, 0x2f, 0x2a, 0x2c, 0x5c];
const [openList, closeList, openObject, closeObject] = [0x5b, 0x5d, 0x7b, 0x7d];

/** Objects whose members people name: `a` and `A` are two there, to a server too. */
const freelyNamed: ReadonlySet<string> = new Set(['metadata', 'subjects']);

/**
 * The name of a JSON member as nats-server compares it: Go does not mind its case, and takes `ſ` for an s and the Kelvin
 * sign for a k, but neither `ı` nor `İ` for an i. Names of fields are their own folded form.
 */
export function foldName(name: string): string {
  const lower = name.toLowerCase();
  return lower.includes('ſ') ? lower.replaceAll('ſ', 's') : lower;
}

/** An object has a member twice: we would believe one of them, and a server maybe the other. */
export class RepeatedNameError extends SyntaxError {
  /** Completes "has": `"MAX_MSGS" beside "max_msgs", which is one name to a server`. */
  readonly what: string;
  /** From 1. */
  readonly line: number;

  /** @param offset of the later one, in UTF-16 units from the text's begin */
  constructor(
    text: string,
    readonly offset: number,
    readonly names: readonly [earlier: string, later: string],
  ) {
    const [earlier, later] = names.map((name) => JSON.stringify(name.length > 100 ? `${name.slice(0, 100)}…` : name));
    const what =
      earlier === later ? `${later} a second time` : `${later} beside ${earlier}, which is one name to a server`;
    const line = text.slice(0, offset).split('\n').length;
    super(`line ${line} has ${what}`);
    this.what = what;
    this.line = line;
  }
}

interface OpenObject {
  /** By what they are to a server. */
  names: Map<string, string>;
  isFree: boolean;
}

/**
 * Looks for members that an object has twice, which parsers overlook. The text must be JSON, comments and trailing commas
 * allowed.
 */
export class RepeatedNameCheck {
  /** Innermost last; undefined for a list. */
  private readonly open: (OpenObject | undefined)[] = [];
  /** Of objects that were closed, to be used again: a manifest has very many of them. */
  private readonly closed: OpenObject[] = [];
  private at = 0;
  private expectsName = false;

  /**
   * @param exact names that are fields of their own beside one that differs only in case
   * @param member the member whose value comes next, folded; at first the one that the text is the value of
   */
  constructor(
    private readonly text: string,
    private readonly exact: readonly string[] = [],
    private member = '',
  ) {}

  /** @throws RepeatedNameError */
  run(): void {
    const { text } = this;
    for (; this.at < text.length; this.at++) {
      switch (text.charCodeAt(this.at)) {
        case quote:
          this.readText();
          break;
        case slash:
          this.at = endOfComment(text, this.at);
          break;
        case openObject:
          this.open.push(this.newObject());
          this.expectsName = true;
          break;
        case openList:
          this.open.push(undefined);
          this.member = '';
          this.expectsName = false;
          break;
        case closeObject:
        case closeList: {
          const object = this.open.pop();
          if (object !== undefined) this.closed.push(object);
          break;
        }
        case comma:
          this.expectsName = this.open.at(-1) !== undefined;
          break;
      }
    }
  }

  private newObject(): OpenObject {
    const object = this.closed.pop() ?? { names: new Map<string, string>(), isFree: false };
    object.names.clear();
    object.isFree = freelyNamed.has(this.member);
    return object;
  }

  private readText(): void {
    const start = this.at;
    this.at = endOfText(this.text, start);
    const object = this.expectsName ? this.open.at(-1) : undefined;
    this.expectsName = false;
    if (object === undefined) return;
    const written = this.text.slice(start + 1, this.at);
    const name = written.includes('\\') ? String(JSON.parse(`"${written}"`)) : written;
    this.member = foldName(name);
    const key = object.isFree || this.exact.includes(name) ? name : this.member;
    const earlier = object.names.get(key);
    if (earlier !== undefined) throw new RepeatedNameError(this.text, start, [earlier, name]);
    object.names.set(key, name);
  }
}

/** The closing quote of the text that begins here. */
function endOfText(text: string, start: number): number {
  for (let at = start + 1; ; at++) {
    at = text.indexOf('"', at);
    if (at < 0) return text.length;
    let before = at;
    while (text.charCodeAt(before - 1) === backslash) before--;
    if ((at - before) % 2 === 0) return at;
  }
}

function endOfComment(text: string, start: number): number {
  const isBlock = text.charCodeAt(start + 1) === star;
  const end = text.indexOf(isBlock ? '*/' : '\n', start + 2);
  if (end < 0) return text.length;
  return isBlock ? end + 1 : end;
}
